import { conformanceCases, hiddenValueCases } from '@env-cli/outbox/testing';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { describeWhere } from '../../../../../../test/support/capability.ts';
import { send } from '../../../../../../test/support/platforms/json-call.ts';
import {
  useVercelEmulator,
  type VercelEmulator,
  vercelEmulatorMissing,
} from '../../../../../../test/support/platforms/vercel-emulator.ts';
import { conformanceTargetOf, type PlaceAccess } from '../testing/conformance-target.ts';
import { inWorld, type ListWorld } from '../testing/list-world.ts';
import { underTest } from './testing/under-test.ts';

interface Row {
  readonly id: string;
  readonly key: string;
  readonly value: string;
  readonly type: string;
  readonly comment: string;
}

const [first, second, theirs] = ['first-value', 'second-value', 'value-of-others'];
let emulator: VercelEmulator;

async function call(method: string, version: string, rest: string, body?: object): Promise<Record<string, unknown>> {
  const path = `/${version}/projects/${emulator.project}/env${rest}${rest.includes('?') ? '&' : '?'}slug=${emulator.team}`;
  const response = await send(emulator, `${method} ${path}`, body);
  expect(response.status).toBe(200);
  return response.body;
}

/** All variables with clear values, sorted by name. */
async function rows(): Promise<Row[]> {
  const { envs, pagination } = await call('GET', 'v10', '?decrypt=true&limit=100');
  expect(pagination).toMatchObject({ next: null });
  return (envs as Row[]).toSorted((a, b) => (a.key < b.key ? -1 : 1));
}

const rowOf = async (name: string) => (await rows()).find(({ key }) => key === name);
const create = (key: string, value: string, type: string, target = ['production']) =>
  call('POST', 'v10', '', { key, value, type, target });

const many = (value: string) => Object.fromEntries(Array.from({ length: 45 }, (_, at) => [`KEY_${at}`, value]));

const place: PlaceAccess = {
  values: async () => Object.fromEntries((await rows()).map(({ key, value }) => [key, value])),
  async set(name, value, isSecret) {
    const row = await rowOf(name);
    await (row ? call('PATCH', 'v9', `/${row.id}`, { value }) : create(name, value, isSecret ? 'sensitive' : 'plain'));
  },
  delete: async (name) => void (await call('DELETE', 'v9', `/${(await rowOf(name))!.id}`)),
};

/** Runs a test against the empty project of the emulator. */
function inEmulator<Args extends unknown[] = []>(check: (world: ListWorld, ...args: Args) => Promise<void>) {
  return inWorld(underTest, async (world, ...args: Args) => {
    for (const { id } of await rows()) await call('DELETE', 'v9', `/${id}`);
    world.writeToken(emulator.token, emulator.url);
    world.useRealTime();
    await check(world, ...args);
    expect(world.fake.requests).toEqual([]);
  });
}

describeWhere('the emulator of Vercel', vercelEmulatorMissing(), () => {
  beforeAll(async () => void (emulator = await useVercelEmulator()));

  test(
    'a mirror creates, changes, rolls back and deletes its variables beside those of others in the emulator',
    inEmulator(async (world) => {
      await create('OTHER_SECRET', theirs, 'sensitive');
      await create('OTHER_SHARED', theirs, 'encrypted', ['production', 'preview']);
      const before = await rows();
      await world.mirror();
      for (const value of [first, second, first]) {
        await world.write({ TOKEN: value, OTHER_SECRET: value, OTHER_SHARED: value }, { LEVEL: value });
        expect(await rows()).toMatchObject([
          { key: 'LEVEL', value, type: 'plain' },
          ...before,
          { key: 'TOKEN', value, type: 'sensitive' },
        ]);
        expect(world.status?.variables.map(({ variable }) => variable)).toEqual(['OTHER_SECRET', 'OTHER_SHARED']);
      }
      await world.write({ LEVEL: first });
      expect(await rows()).toMatchObject([{ key: 'LEVEL', value: first, type: 'sensitive' }, ...before]);
      world.harness.cluster.undefine(1);
      await world.harness.settled();
      expect(await rows()).toEqual(before);
    }),
  );

  test(
    'a mirror reports and repairs drift of a secret and of a plain variable in the emulator',
    inEmulator(async (world) => {
      await world.mirror({}, { onDrift: 'report' });
      await world.write({ TOKEN: first }, { LEVEL: first });
      await place.set('LEVEL', theirs, false);
      // The clock of the emulator cannot advance, so the stamp moves ten minutes into the past.
      const { id, comment } = (await rowOf('TOKEN'))!;
      const earlier = Math.floor(Date.now() / 1_000 - 600).toString(36);
      await call('PATCH', 'v9', `/${id}`, { value: theirs, comment: comment.replace(/\w+\]$/, `${earlier}]`) });
      await world.scan();
      expect(world.status?.variables).toMatchObject(['LEVEL', 'TOKEN'].map((variable) => ({ variable, state: 'UNSYNCED' })));
      await world.mirror({}, { onDrift: 'overwrite' });
      expect([await place.values(), world.status]).toEqual([{ TOKEN: first, LEVEL: first }, null]);
    }),
  );

  test(
    'a mirror finds its variables and those of others on all pages of the emulator',
    inEmulator(async (world) => {
      await create('OLDEST', theirs, 'encrypted');
      await world.mirror();
      await world.write(many(first));
      expect((await call('GET', 'v10', ''))['envs']).toHaveLength(20);
      await world.write({ ...many(second), OLDEST: second });
      expect(await place.values()).toEqual({ ...many(second), OLDEST: theirs });
      expect(world.status?.variables).toMatchObject([{ variable: 'OLDEST', state: 'BLOCKED_BY_POLICY' }]);
    }),
  );

  describe.each([
    { variables: 'secrets', rules: hiddenValueCases },
    { variables: 'plain variables', rules: conformanceCases },
  ])('with $variables', ({ variables, rules }) => {
    test.each(rules)(
      '$title',
      inEmulator((world, { run }) =>
        expect(run(conformanceTargetOf(underTest, world, variables === 'secrets', place))).resolves.toBeUndefined(),
      ),
    );
  });
});
