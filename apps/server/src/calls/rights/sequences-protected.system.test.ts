import { env } from 'node:process';

import { Access, ChangeRequests, Policies, Protections, RequestState } from '@env-cli/wire';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { outcomeOf, textOf } from '../../testing/guarded-api.ts';
import { schemaPolicy } from '../../testing/link-operations.ts';
import { child, grant, type Operation, remove, revoke, set, unset } from '../../testing/linked-api.ts';
import { restoreOperation } from '../../testing/operations.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

/** `ACCESS_SEQUENCES=5000` runs more sequences, with a random seed. */
const requested = env['ACCESS_SEQUENCES'];
const runs = requested === undefined ? { numRuns: 15, seed: 25 } : { numRuns: Number(requested) };

/** `app/prod` inherits from `app/base`. `app/dev` has no protection, and a link grant for both. */
const guarded = ['app/base', 'app/prod'] as const;
const approvers = ['lea', 'leo'];
const listed = [...approvers, 'eve', 'max'];
/** `token` stands for the token of a service that a maintainer has created. */
const caller = fc.constantFrom(...listed, 'ed', 'vic', 'token');
const environment = fc.constantFrom(...guarded, ...guarded, 'app/dev');
const kind = <const Kind extends string>(name: Kind): fc.Arbitrary<Kind> => fc.constant(name);

const operations: Readonly<Record<string, (name: string, value: string) => Operation[]>> = {
  set: (name, value) => [set(name, { KEY: value })],
  declared: (name, value) => [set(name, { OWN: { value, secret: false } })],
  unset: (name) => [unset(name, 'KEY')],
  label: (name, value) => [{ environment: name, action: { case: 'label', value: { set: { tier: value } } } }],
  restore: (name) => [restoreOperation(name, 1n)],
  recreate: (name, value) => [remove(name), set(name, { KEY: value })],
  parents: (name) => child(name, 'app/dev'),
  template: (name) => [set(name, { URL: { template: '${app/dev:KEY}' } })],
  revoke: (name) => [revoke(name, 'app/')],
  'revoke and set': (name, value) => [revoke(name, 'app/'), set(name, { KEY: value })],
  'with app/dev': (name, value) => [set('app/dev', { OWN: value }), set(name, { KEY: value })],
};

const writes = {
  caller,
  environment,
  operation: fc.oneof(kind('set'), fc.constantFrom(...Object.keys(operations))),
  options: fc.constantFrom({}, {}, {}, { temporarySeconds: 30n }, { freezeDependents: true }, { emergency: true, reason: 'now' }),
};
const submissions = fc.record({ kind: kind('submit'), ...writes, inMs: fc.constantFrom(undefined, 0) });
/** `back` counts from the newest request. */
const approvals = fc.record({ kind: kind('approve'), caller: fc.oneof(fc.constantFrom(...approvers), caller), back: fc.nat(1) });
const steps = fc.oneof(
  { weight: 3, arbitrary: fc.record({ kind: kind('write'), ...writes }) },
  { weight: 3, arbitrary: submissions },
  { weight: 6, arbitrary: approvals },
  { weight: 2, arbitrary: fc.record({ kind: kind('wait') }) },
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constantFrom('close', 'protect', 'unprotect', 'schema', 'no schema'), caller, environment }),
  },
);
type Step = typeof steps extends fc.Arbitrary<infer Value> ? Value : never;

interface Submitted {
  readonly author: string;
  readonly value: string;
  readonly isGuarded: boolean;
  readonly approvers: Set<string>;
}

/** All users but the administrator work together. */
class Scenario {
  readonly violations: string[] = [];
  /** The values of the requests for protected environments that have run. */
  readonly applied = new Set<string>();
  readonly #app: ProtectedApi;
  readonly #approvals: number;
  readonly #token: string;
  readonly #requests = new Map<bigint, Submitted>();
  #count = 0;

  constructor(app: ProtectedApi, approvalCount: number, token: string) {
    this.#app = app;
    this.#approvals = approvalCount;
    this.#token = token;
  }

  async run(step: Step): Promise<void> {
    const before = await this.#content();
    await outcomeOf(this.#call(step));
    const after = await this.#content();
    if (step.kind === 'wait') await this.#noteApplied();
    if (after !== before && (step.kind !== 'wait' || this.applied.size === 0))
      this.violations.push(`${step.kind} changed ${after}`);
    for (const [value] of after.matchAll(/v\d+x/g)) if (!this.applied.has(value)) this.violations.push(`${value} had no request`);
  }

  async #noteApplied(): Promise<void> {
    const { requests } = await this.#app.api.calls.call(ChangeRequests.method.list, { closed: true }, 'root');
    for (const { number } of requests.filter(({ state }) => state === RequestState.APPLIED)) {
      const { author, value, isGuarded, approvers: given } = this.#requests.get(number)!;
      const count = approvers.filter((name) => given.has(name) && name !== author).length;
      if (isGuarded) this.applied.add(value);
      if (isGuarded && count < this.#approvals + (listed.includes(author) ? 0 : 1))
        this.violations.push(`request ${number} of ${author} ran with ${count} approvals`);
    }
  }

  /** Without link grants and the frozen mark, which a revocation can change. */
  async #content(): Promise<string> {
    const all = await Promise.all(guarded.map((name) => this.#app.get(name)));
    return textOf(
      all.map(({ labels, variables }) => [labels, variables.map(({ name, value, secret }) => [name, value, secret])]),
    );
  }

  async #call(step: Step): Promise<unknown> {
    const app = this.#app;
    if (step.kind === 'wait') return await app.work(30_000).then(() => app.resolve());
    const [as, { calls }] = [step.caller === 'token' ? this.#token : step.caller, app.api];
    const [value, newest] = [`v${++this.#count}x`, BigInt(this.#requests.size)];
    switch (step.kind) {
      case 'write':
        return await app.writeAs(as, operations[step.operation]!(step.environment, value), step.options);
      case 'submit': {
        const { options, inMs, environment: name } = step;
        const number = await app.submit(as, operations[step.operation]!(name, value), {
          ...options,
          ...(inMs === 0 && { inMs }),
        });
        return (
          number > 0n &&
          this.#requests.set(number, { author: step.caller, value, isGuarded: name !== 'app/dev', approvers: new Set() })
        );
      }
      case 'approve': {
        const number = newest - BigInt(step.back);
        await app.approve(as, number);
        return this.#requests.get(number)!.approvers.add(step.caller);
      }
      case 'close':
        return await calls.call(ChangeRequests.method.close, { number: newest }, as);
      case 'protect':
        return await app.protect(step.environment, { selfApproval: true }, as);
      case 'unprotect':
        return await calls.call(Protections.method.delete, { scopes: [step.environment] }, as);
      case 'schema':
        return await calls.call(Policies.method.put, { policy: schemaPolicy('rules', step.environment, { closed: true }) }, as);
      case 'no schema':
        return await Promise.all(['', 'rules'].map((name) => outcomeOf(calls.call(Policies.method.delete, { name }, as))));
      default:
        throw step satisfies never;
    }
  }
}

/** Returns the token of a service that `max` has made a developer. */
async function prepare(app: ProtectedApi, approvalCount: number): Promise<string> {
  const names = [...guarded, 'app/dev'];
  await app.write(names.map((name) => set(name, { OWN: 'first' })));
  await app.write([
    ...names.map((name) => [set(name, { KEY: 'second' }), grant(name, 'app/')]),
    unset('app/prod', 'KEY'),
    child('app/prod', 'app/base'),
  ]);
  await app.protect(guarded, { approvals: approvalCount });
  const value = { subject: 'service:default/app/ci', role: 'developer', environments: 'app/' };
  await app.api.calls.call(Access.method.change, { edits: [{ edit: { case: 'give', value } }] }, 'max');
  return (await app.api.calls.call(Access.method.createToken, { service: 'app/ci' }, 'max')).token;
}

test('no sequence of calls by users changes a protected environment without its approvals', async () => {
  let appliedCount = 0;
  await fc.assert(
    fc.asyncProperty(
      fc.constantFrom(1, 1, 2),
      fc.array(steps, { minLength: 20, maxLength: 50, size: 'max' }),
      async (count, sequence) => {
        const app = await ProtectedApi.start();
        try {
          const scenario = new Scenario(app, count, await prepare(app, count));
          for (const step of [...sequence, { kind: 'wait' } as const]) await scenario.run(step);
          expect([...scenario.violations, ...app.warnings]).toEqual([]);
          appliedCount += scenario.applied.size;
        } finally {
          await app.close();
        }
      },
    ),
    runs,
  );
  expect(appliedCount).toBeGreaterThan(runs.numRuns / 5);
}, 3_600_000);
