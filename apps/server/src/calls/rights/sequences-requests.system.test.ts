import { env } from 'node:process';

import { Access, ChangeKind, ChangeRequests, Redactions, RequestState, View } from '@env-cli/wire';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { DueWorker } from '../../features/environments/due-worker.ts';
import { changeAccess, grantOf } from '../../testing/access-rules.ts';
import { outcomeOf } from '../../testing/guarded-api.ts';
import { child, grant, type Operation, remove, revoke, set, unset } from '../../testing/linked-api.ts';
import { restoreOperation } from '../../testing/operations.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';
import { RequestPromises } from '../../testing/request-promises.ts';

/** `ACCESS_SEQUENCES=5000` runs more sequences, with a random seed. */
const requested = env['ACCESS_SEQUENCES'];
const runs = requested === undefined ? { numRuns: 60, seed: 1 } : { numRuns: Number(requested) };

const secret = (value: string | undefined) => ({ value: value ?? '', secret: true });
const emergency = { emergency: true, reason: 'now' };

/** `app/db` and its child `app/prod` are protected. `app/dev` is a child that has lost its link grant. `first` is an early revision. */
const changes = {
  key: (value) => [set('app/prod', { KEY: secret(value) })],
  add: (value) => [set('app/prod', { NEW: secret(value) })],
  remove: () => [unset('app/prod', 'NEW')],
  inherit: () => [unset('app/prod', 'PASSWORD')],
  password: (value) => [set('app/db', { PASSWORD: secret(value) })],
  grant: () => [grant('app/db', 'app/dev')],
  revoke: () => [revoke('app/db', 'app/dev')],
  template: () => [grant('app/db', 'app/dev'), set('app/dev', { URL: { template: '${app/db:PASSWORD}' } })],
  dev: (value) => [set('app/dev', { OWN: secret(value) })],
  rollback: (_, first) => [restoreOperation('app/prod', first)],
  'earlier key': async (_, first, app) => [set('app/prod', { KEY: secret((await app.values('app/prod', first))['KEY']) })],
  move: async (_, __, app) => {
    const values = Object.entries(await app.values('app/prod')).map(([name, value]) => [name, secret(value)] as const);
    return [set('app/live', Object.fromEntries(values)), remove('app/prod')];
  },
} as const satisfies Record<string, (value: string, first: bigint, app: ProtectedApi) => Operation[] | Promise<Operation[]>>;

const kind = <const Kind extends string>(name: Kind): fc.Arbitrary<Kind> => fc.constant(name);
const change = fc.constantFrom(...(Object.keys(changes) as (keyof typeof changes)[]));
const submissions = fc.record({
  kind: kind('submit'),
  change,
  author: fc.constantFrom('eve', 'max', 'lea', 'token'),
  isScheduled: fc.boolean(),
  /** Most requests are approved at once, so that many reach their execution. */
  approvers: fc.constantFrom([], ['lea'], ['leo'], ['lea', 'leo'], ['leo', 'lea']),
});
/** `back` counts from the newest request. */
const reviews = fc.record({
  kind: fc.constantFrom('approve', 'approve', 'close'),
  caller: fc.constantFrom('lea', 'leo'),
  back: fc.nat(2),
});
const steps = fc.oneof(
  { weight: 5, arbitrary: submissions },
  { weight: 2, arbitrary: reviews },
  {
    weight: 4,
    arbitrary: fc.record({
      kind: kind('emergency'),
      change: fc.oneof(change, fc.constantFrom('add', 'remove', 'key', 'password')),
    }),
  },
  { weight: 3, arbitrary: fc.record({ kind: kind('work'), afterMs: fc.constantFrom(0, 0, 600_000) }) },
  { weight: 1, arbitrary: fc.record({ kind: kind('switch rights'), name: fc.constantFrom('leo', 'leo', 'eve') }) },
  { weight: 1, arbitrary: fc.record({ kind: kind('switch protection') }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('replace token', 'redact') }) },
);
type Step = typeof steps extends fc.Arbitrary<infer Value> ? Value : never;

/** A team at work. Only the administrator makes emergency writes, and changes rights and protections. */
class Team {
  readonly promises: RequestPromises;
  readonly #app: ProtectedApi;
  #token = { id: '', token: '' };
  #first = 0n;
  #count = 0;
  #approvals = 1;
  /** The values that `KEY` of `app/prod` has had. */
  readonly #keys = new Set<string>();

  constructor(app: ProtectedApi) {
    this.#app = app;
    this.promises = new RequestPromises(app);
  }

  async prepare(): Promise<void> {
    const app = this.#app;
    await app.write([set('app/db', { PASSWORD: secret(this.#value()) }), grant('app/db', 'app/prod'), changes.grant()]);
    await app.write([child('app/prod', 'app/db'), child('app/dev', 'app/db'), changes.key(this.#value())]);
    this.#first = BigInt(app.api.member.revision);
    await app.write([set('app/prod', { PASSWORD: secret(this.#value()) })]);
    await app.write(changes.revoke());
    await this.#settle(false);
    await app.write([changes.password(this.#value()), changes.key(this.#value())]);
    await app.protect(['app/db', 'app/prod']);
    const grants = [grantOf('dan', 'viewer', 'app/'), grantOf('dan', 'developer', 'app/dev')];
    await changeAccess(
      app.api.member,
      [...grants, grantOf('service:default/app/ci', 'developer', 'app/')].map((each) => ({ kind: 'give', grant: each })),
    );
    await this.run({ kind: 'replace token' });
  }

  async run(step: Step): Promise<void> {
    await outcomeOf(this.#call(step));
    await this.#settle(step.kind === 'work');
  }

  async #settle(hasWorked: boolean): Promise<void> {
    const { member, keyring } = this.#app.api;
    // This worker warns each time that it freezes `app/dev`.
    await new DueWorker(member, keyring, { warn: () => undefined }).run();
    await outcomeOf(this.#app.values('app/prod').then(({ KEY }) => this.#keys.add(KEY ?? '')));
    await this.promises.check(hasWorked);
  }

  #value(): string {
    return `v${++this.#count}x`;
  }

  async #operationsOf(name: keyof typeof changes): Promise<Operation[]> {
    const value = this.#value();
    if (name === 'dev') this.promises.knownToDan.add(value);
    return await changes[name](value, this.#first, this.#app);
  }

  async #call(step: Step): Promise<unknown> {
    const [app, { calls }, { requests, ended }] = [this.#app, this.#app.api, this.promises];
    switch (step.kind) {
      case 'submit':
        return await this.#submit(step);
      case 'approve':
        return await this.#approve(step.caller, [...requests.keys()].at(-1 - step.back) ?? 0n);
      case 'close':
        return await calls.call(ChangeRequests.method.close, { number: [...requests.keys()].at(-1 - step.back) ?? 0n }, 'root');
      case 'emergency':
        return step.change === 'move' || (await app.write(await this.#operationsOf(step.change), emergency));
      case 'work':
        return await app.work(step.afterMs);
      case 'switch rights': {
        const own = grantOf(step.name, step.name === 'leo' ? 'developer' : 'editor', 'app/');
        await changeAccess(app.api.member, [{ kind: ended.has(step.name) ? 'give' : 'revoke', grant: own }]);
        return ended.delete(step.name) || ended.add(step.name);
      }
      case 'switch protection':
        await app.protect(['app/db', 'app/prod'], { approvals: 3 - this.#approvals });
        return (this.#approvals = 3 - this.#approvals);
      case 'replace token':
        if (this.#token.id !== '') await calls.call(Access.method.deleteToken, { id: this.#token.id }, 'max');
        ended.add(this.#token.id);
        return (this.#token = await calls.call(Access.method.createToken, { service: 'app/ci' }, 'max'));
      case 'redact':
        return await this.#redact();
      default:
        throw step satisfies never;
    }
  }

  async #submit({ change: name, author, isScheduled, approvers }: Extract<Step, { kind: 'submit' }>): Promise<void> {
    const { id, token } = author === 'token' ? this.#token : { id: author, token: author };
    const number = await this.#app.submit(token, await this.#operationsOf(name), isScheduled ? { inMs: 500_000 } : {});
    if (number === 0n) return;
    // A revocation of a link grant needs no approval, and neither does `app/dev`.
    const needed = name === 'dev' || name === 'revoke' ? 0 : this.#approvals + Number(author === 'token');
    this.promises.requests.set(number, { credential: id, needed, approvers: new Set() });
    for (const approver of approvers) await outcomeOf(this.#approve(approver, number));
  }

  async #approve(approver: string, number: bigint): Promise<void> {
    const { preview, request } = await this.#app.show('root', number, View.FULL);
    await this.#app.approve(approver, number);
    const known = this.promises.requests.get(number)!;
    if (request?.state === RequestState.APPLIED) return;
    known.approvers.add(approver);
    // An approval covers the definition of a template, and not the value that it gets later.
    known.reviewed = (preview?.changes ?? [])
      .filter((each) => each.environment !== 'app/dev' && each.kind !== ChangeKind.DELETED)
      .filter(({ environment }) => request?.targets.some((target) => target.environment === environment))
      .flatMap(({ environment, variables }) => variables.map(({ name, after }) => [environment, name, after?.value] as const));
  }

  async #redact(): Promise<void> {
    const { KEY: present } = await this.#app.values('app/prod');
    await this.#app.api.calls.call(Redactions.method.redact, { name: 'app/prod', variable: 'KEY' }, 'root');
    for (const value of this.#keys) if (value !== present) this.promises.redacted.add(value);
  }
}

test('in each sequence of calls, a request shows only what its reader may read, and runs only as it was approved', async () => {
  const states = new Set<RequestState>();
  await fc.assert(
    fc.asyncProperty(fc.array(steps, { minLength: 20, maxLength: 40, size: 'max' }), async (sequence) => {
      const app = await ProtectedApi.start();
      try {
        const team = new Team(app);
        await team.prepare();
        for (const step of [...sequence, { kind: 'work', afterMs: 600_000 } as const]) await team.run(step);
        expect([...team.promises.violations]).toEqual([]);
        for (const state of team.promises.states) states.add(state);
      } finally {
        await app.close();
      }
    }),
    runs,
  );
  // The sequences have reached each of the six states.
  expect(states.size).toBe(6);
}, 3_600_000);
