import { env } from 'node:process';

import { readIntegrity } from '@env-cli/environments';
import { FileFormat, Mirrors } from '@env-cli/wire';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { changeAccess, grantOf } from '../../testing/access-rules.ts';
import { outcomeOf } from '../../testing/guarded-api.ts';
import { createOperation } from '../../testing/operations.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

/** `ACCESS_SEQUENCES=5000` runs more sequences, with a random seed. */
const requested = env['ACCESS_SEQUENCES'];
const runs = requested === undefined ? { numRuns: 20, seed: 1 } : { numRuns: Number(requested) };

const settings = fc.record({
  prefix: fc.constantFrom('app/', 'app/', 'app/p', 'app/d'),
  selector: fc.constantFrom('', 'tier', 'tier=prod', 'tier=dev', 'tier!=prod'),
});
type Settings = typeof settings extends fc.Arbitrary<infer Value> ? Value : never;

/** `mia` has a grant for the target, and `max` has none. */
const steps = fc.record({
  kind: fc.constantFrom('update', 'update', 'update', 'update', 'pause', 'resume', 'resume', 'delete', 'label'),
  caller: fc.constantFrom('mia', 'mia', 'max', 'lea', 'root'),
  settings,
});
type Step = typeof steps extends fc.Arbitrary<infer Value> ? Value : never;

const name = 'files';
const target = { provider: { case: 'file', value: { directory: '/srv/app', format: FileFormat.DOTENV } } } as const;

function call(app: ProtectedApi, { kind, caller, settings: next }: Step): Promise<unknown> {
  if (kind === 'update')
    return app.api.calls.call(Mirrors.method.update, { mirror: { name, ...next, confirmPrefix: true } }, caller);
  if (kind !== 'label') return app.api.calls.call(Mirrors.method[kind], { name }, caller);
  return app.writeAs(caller, [{ environment: 'app/prod', action: { case: 'label', value: { set: { tier: 'dev' } } } }]);
}

const selectsProduction = ({ prefix, selector }: Settings): boolean =>
  'app/prod'.startsWith(prefix) && ['', 'tier', 'tier=prod'].includes(selector);

test('in each sequence of calls, only an administrator takes a protected environment from a mirror, and that raises an alarm', async () => {
  let count = 0;
  await fc.assert(
    fc.asyncProperty(fc.array(steps, { minLength: 10, maxLength: 25, size: 'max' }), async (sequence) => {
      const app = await ProtectedApi.start();
      try {
        await changeAccess(app.api.member, [{ kind: 'give', grant: grantOf('mia', 'maintainer', 'app/', ['file/srv/']) }]);
        await app.write(['prod', 'dev'].map((tier) => createOperation(`app/${tier}`, { A: '1' }, { tier })));
        await app.api.calls.call(Mirrors.method.create, { mirror: { name, prefix: 'app/', target } }, 'mia');
        await app.protect('app/prod');
        const alarms = (): string => JSON.stringify(readIntegrity(app.api.member.tables).alarms);
        const withdrawals: string[] = [];
        let mirror = { isSelected: true, isPaused: false };
        for (const step of sequence) {
          const before = alarms();
          if ((await outcomeOf(call(app, step))) !== 'ok') continue;
          expect(step.kind).not.toBe('label');
          const next = {
            isSelected: step.kind === 'update' ? selectsProduction(step.settings) : mirror.isSelected && step.kind !== 'delete',
            isPaused: step.kind === 'pause' || (mirror.isPaused && step.kind !== 'resume'),
          };
          if (mirror.isSelected && (!next.isSelected || (next.isPaused && !mirror.isPaused)))
            withdrawals.push(`${step.caller} ${alarms() === before ? 'without' : 'with'} an alarm`);
          if (step.kind === 'delete') break;
          mirror = next;
        }
        expect(withdrawals.filter((each) => each !== 'root with an alarm')).toEqual([]);
        count += withdrawals.length;
      } finally {
        await app.close();
      }
    }),
    runs,
  );
  expect(count).toBeGreaterThan(runs.numRuns / 5);
}, 3_600_000);
