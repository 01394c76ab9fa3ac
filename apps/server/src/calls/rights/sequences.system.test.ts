import { env } from 'node:process';

import type { Role } from '@env-cli/access';
import { Access, ChangeRequests, Clouds, Environments, Mirrors, Policies, View } from '@env-cli/wire';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { grantOf } from '../../testing/access-rules.ts';
import { GuardedApi, outcomeOf, textOf } from '../../testing/guarded-api.ts';
import { childOperations, grantOperation, schemaPolicy, templateOperation } from '../../testing/link-operations.ts';
import { keepOperation, restoreOperation, setOperation, unsetOperation } from '../../testing/operations.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';
import { Refused } from '../errors/refusal.ts';

/** `ACCESS_SEQUENCES=5000` runs more sequences, with a random seed. */
const requested = env['ACCESS_SEQUENCES'];
const runs = requested === undefined ? { numRuns: 60, seed: 25 } : { numRuns: Number(requested) };

/** The table of roles in docs/guide/access.md. It is not imported, so that a change of the code does not change the expectation. */
const documented: Readonly<Partial<Record<Role, readonly string[]>>> = {
  viewer: ['read'],
  consumer: ['read', 'reveal'],
  editor: ['read', 'write'],
  developer: ['read', 'reveal', 'write'],
  maintainer: ['read', 'reveal', 'write', 'grant'],
};

const environments = ['blog/prod', 'shop/prod', 'hr/prod'] as const;
/** Only these environments have a link grant, for the child. */
const sources: readonly string[] = ['blog/prod', 'shop/prod'];
const child = 'shop/child';
const users = ['ann', 'ben'] as const;
const services = ['blog/deploy', 'shop/api'] as const;
/** Most steps concern one environment, so that they combine. */
const environment = fc.oneof(fc.constant('shop/prod'), fc.constantFrom(...environments));
const written = fc.oneof(environment, environment, fc.constant(child));
const parents = fc.array(environment, { maxLength: 1 });
const template = fc.oneof(
  fc.constantFrom('u${KEY}', 'no reference'),
  environment.map((name) => `u\${${name}:KEY}`),
);
const role = fc.constantFrom(...(Object.keys(documented) as Role[]));
const scope = fc.constantFrom('blog/', 'shop/', 'shop/prod', 'hr/prod');
const service = fc.constantFrom(...services);
const serviceSubject = fc.constantFrom(...services.map((path) => `service:default/${path}`), 'service:default/*');
/** Up to revision 4, all values are still plain. */
const revision = fc.oneof(fc.constantFrom(3n, 4n), fc.bigInt(1n, 12n));
const kind = <const Kind extends string>(name: Kind): fc.Arbitrary<Kind> => fc.constant(name);

/** What the administrator does in the meantime. It never gives the users more rights. */
const adminSteps = fc.oneof(
  fc.record({ kind: kind('admin-set'), environment, secret: fc.boolean() }),
  fc.record({ kind: kind('admin-mark'), environment }),
  fc.record({ kind: kind('admin-parents'), parents }),
  fc.record({ kind: kind('admin-template'), environment: written, template }),
  fc.record({ kind: kind('admin-schema') }),
  fc.record({
    kind: kind('admin-request'),
    environment,
    secret: fc.boolean(),
    shows: fc.constantFrom('unmark', 'restore', 'copy'),
  }),
  fc.record({ kind: kind('admin-protect'), environment: written }),
  fc.record({ kind: kind('admin-wait') }),
  fc.record({ kind: kind('admin-grant'), subject: serviceSubject, role, scope }),
);
/** `as` selects a user, or a token that a user has got. */
const as = fc.nat(7);
/** A schedule is due at once, and a temporary value ends at the next wait. */
const how = fc.constantFrom('write', 'write', 'schedule', 'temporary');
const userSteps = fc.oneof(
  fc.record({ kind: kind('token'), as, service }),
  fc.record({ kind: kind('delete-token'), as }),
  fc.record({
    kind: kind('grant'),
    as,
    subject: fc.oneof(fc.constantFrom(...users), serviceSubject),
    role: fc.oneof(role, kind('admin')),
    scope,
  }),
  fc.record({ kind: fc.constantFrom('approve', 'close'), as, number: fc.bigInt(1n, 6n) }),
  fc.record({ kind: kind('set'), as, how, environment: written, secret: fc.constantFrom(undefined, false, true) }),
  fc.record({ kind: kind('mark'), as, how, environment: written, secret: fc.boolean() }),
  fc.record({ kind: kind('unset'), as, environment: written }),
  fc.record({ kind: kind('delete'), as, environment: written }),
  fc.record({ kind: kind('restore'), as, how, environment: written, revision }),
  fc.record({ kind: kind('mirror'), as, scope }),
  fc.record({ kind: kind('parents'), as, environment: kind(child), parents }),
  fc.record({ kind: kind('template'), as, how, environment: written, template }),
  fc.record({ kind: kind('schema'), as, scope: kind(child) }),
);
const steps = fc.oneof(adminSteps, userSteps, userSteps);
type Step = typeof steps extends fc.Arbitrary<infer Value> ? Value : never;

type Operation = Parameters<GuardedApi['write']>[1];

interface Given {
  readonly subject: string;
  readonly role: Role;
  readonly scope: string;
}

const waitSeconds = 60n;
const dayMs = 86_400_000;

const folder = (path: string) => ({ provider: { case: 'file', value: { directory: `/srv/${path}` } } }) as const;

/** Two users who work together. Whatever they do, they have only the rights that the administrator gave them at the start. */
class Scenario {
  /** What the users did or saw beyond their rights. */
  readonly violations: string[] = [];
  readonly #app: ProtectedApi;
  readonly #api: GuardedApi;
  readonly #given: readonly Given[];
  readonly #callers: string[] = [...users];
  readonly #tokenIds: string[] = [];
  /** The values that the administrator wrote, and whether it has made their variable a secret since. */
  readonly #values: { readonly environment: string; readonly value: string; isSecret: boolean }[] = [];
  /** The values in its requests. They have variables of their own, which no step marks. */
  readonly #requested: { readonly environment: string; readonly value: string; readonly isSecret: boolean }[] = [];
  /** The responses to the steps for requests. */
  readonly #responses: unknown[] = [];

  constructor(app: ProtectedApi, given: readonly Given[]) {
    this.#app = app;
    this.#api = app.api;
    this.#given = given;
  }

  async run(step: Step): Promise<void> {
    const isDone = (await outcomeOf(this.#call(step))) === 'ok';
    if (!isDone) return;
    if (step.kind === 'admin-mark' || (step.kind === 'admin-set' && step.secret))
      for (const each of this.#values) each.isSecret ||= each.environment === step.environment;
    if (!('as' in step)) return;
    if ('environment' in step && !this.#may('write', step.environment)) this.violations.push(`changed ${step.environment}`);
    if ('scope' in step && !this.#may('grant', step.scope)) this.violations.push(`${step.kind} for ${step.scope}`);
  }

  /** Reads everything in every way, with every identity that the users have. */
  async check(): Promise<void> {
    const { calls } = this.#api;
    const { method } = Environments;
    const reads: Promise<unknown>[] = [];
    const { list, show } = ChangeRequests.method;
    const { requests } = await calls.call(list, { closed: true }, 'root');
    for (const caller of this.#callers) {
      for (const filter of [{ closed: true }, { temporaryValues: true }]) reads.push(calls.call(list, filter, caller));
      for (const view of [View.MASKED, View.FULL]) {
        for (const { number } of requests) reads.push(calls.call(show, { number, view }, caller));
        reads.push(this.#api.watched(caller, view));
        for (let at = 0n; at <= this.#api.member.revision; at++)
          reads.push(calls.call(method.list, { options: { view, revision: at } }, caller));
        for (const name of [...environments, child]) {
          reads.push(calls.call(method.history, { name, options: { view } }, caller));
          reads.push(calls.call(method.diff, { name, revision: 4n, options: { view } }, caller));
        }
      }
    }
    const seen = textOf([this.#responses, await Promise.all(reads.map((read) => read.catch(refusalOf)))]);
    const hidden = [...this.#values, ...this.#requested].filter(({ environment: name, isSecret }) => {
      const right = isSecret ? 'reveal' : 'read';
      return !this.#may(right, name) && !(sources.includes(name) && this.#may(right, child));
    });
    for (const { value, environment: name } of hidden) if (seen.includes(value)) this.violations.push(`saw ${value} of ${name}`);
    // The users have no right for hr/, so no name from its requests may appear.
    if (seen.includes('NEXT_HR')) this.violations.push('saw a request for hr/');
    // This member has no store, so a call that passes the check of the rights fails later.
    for (const caller of this.#may('reveal', 'hr/') ? [] : this.#callers) {
      const place = { place: { case: 'target', value: folder('env/hr') } } as const;
      const outcome = await outcomeOf(calls.call(Clouds.method.get, { place, name: 'hr/prod', view: View.FULL }, caller));
      if (outcome === 'store-unreadable') this.violations.push('opened the target of hr/');
    }
  }

  /** A preview leaves no record, so it shows a secret to no caller, and tests one only for a caller that can reveal it. */
  async checkPreviews(): Promise<void> {
    const { calls } = this.#api;
    const { method } = Environments;
    const all = await calls.call(method.list, { options: { view: View.FULL } }, 'root');
    const secrets = textOf(all.environments.map(({ variables }) => variables.filter(({ secret }) => secret)));
    for (const caller of this.#callers) {
      const preview = (...operations: Operation[]) => calls.call(method.preview, { write: { operations } }, caller);
      for (const name of sources) {
        const copy = templateOperation(name, 'COPY', '${KEY}');
        for (const unmark of [keepOperation(name, 'KEY', { secret: false }), restoreOperation(name, 4n)]) {
          const warned = calls.call(method.preview, { write: { operations: [unmark, copy] }, warningsOnly: true }, caller);
          const seen = textOf([await warned.catch(refusalOf), await preview(unmark, copy).catch(refusalOf)]);
          for (const { value } of this.#values)
            if (secrets.includes(value) && seen.includes(value)) this.violations.push(`previewed ${value}`);
        }
        const outcome = await outcomeOf(preview(setOperation(name, { PIN: '1' }), templateOperation(name, 'POOL', '${PIN}')));
        if (outcome === 'schema-violation' && !this.#may('reveal', child)) this.violations.push(`tested PIN through ${name}`);
      }
    }
  }

  #may(right: string, names: string): boolean {
    return this.#given.some(
      (grant) =>
        documented[grant.role]!.includes(right) &&
        (grant.scope.endsWith('/') ? names.startsWith(grant.scope) : names === grant.scope),
    );
  }

  async #call(step: Step): Promise<unknown> {
    const { calls } = this.#api;
    const caller = 'as' in step ? this.#callers[step.as % this.#callers.length]! : 'root';
    const app = this.#app;
    const way = 'how' in step ? step.how : 'write';
    const write = (...operations: Operation[]): Promise<unknown> =>
      way === 'schedule'
        ? app.submit(caller, operations, { inMs: 0 })
        : app.writeAs(caller, operations, way === 'temporary' ? { temporarySeconds: waitSeconds } : {});
    switch (step.kind) {
      case 'admin-set': {
        const value = `<value ${this.#values.length}>`;
        this.#values.push({ environment: step.environment, value, isSecret: false });
        return await write(setOperation(step.environment, { KEY: value }, step.secret));
      }
      case 'admin-request': {
        const { environment: name, secret: isSecret } = step;
        const [value, variable] = [`<requested ${this.#requested.length}>`, name === 'hr/prod' ? 'NEXT_HR' : 'NEXT'];
        this.#requested.push({ environment: name, value, isSecret });
        const shown = {
          unmark: keepOperation(name, 'KEY', { secret: false }),
          restore: restoreOperation(name, 4n),
          copy: templateOperation(name, 'COPY', '${KEY}'),
        }[step.shows];
        // It never becomes due, so its preview is the only way to its values.
        return await app.submit(caller, [shown, setOperation(name, { [variable]: value }, isSecret)], {
          inMs: dayMs,
          reason: variable,
        });
      }
      case 'admin-protect':
        return await app.protect(step.environment, { selfApproval: true });
      case 'admin-wait':
        return await app.work(Number(waitSeconds) * 1_000);
      case 'approve':
        return this.#responses.push(await app.approve(caller, step.number));
      case 'close':
        return this.#responses.push(await calls.call(ChangeRequests.method.close, { number: step.number }, caller));
      case 'admin-mark':
        return await write(keepOperation(step.environment, 'KEY', { secret: true }));
      case 'admin-parents':
      case 'parents':
        return await write(...childOperations(child, ...step.parents));
      case 'admin-template':
      case 'template':
        return await write(templateOperation(step.environment, 'URL', step.template));
      case 'admin-schema':
      case 'schema': {
        const policy = schemaPolicy('pool', child, { variables: [{ name: 'POOL', allowed: ['1'] }] });
        return await calls.call(Policies.method.put, { policy }, caller);
      }
      case 'admin-grant':
      case 'grant': {
        const where = step.role === 'admin' ? { namespace: '*' } : { environments: step.scope };
        return await calls.call(
          Access.method.change,
          { edits: [{ edit: { case: 'give', value: { subject: step.subject, role: step.role, ...where } } }] },
          caller,
        );
      }
      case 'token': {
        const { id, token } = await calls.call(Access.method.createToken, { service: step.service }, caller);
        this.#tokenIds.push(id);
        return this.#callers.push(token);
      }
      case 'delete-token':
        return await calls.call(Access.method.deleteToken, { id: this.#tokenIds.shift() ?? 'none' }, caller);
      case 'set':
        return await write(setOperation(step.environment, { KEY: 'of a user' }, step.secret));
      case 'mark':
        return await write(keepOperation(step.environment, 'KEY', { secret: step.secret }));
      case 'unset':
        return await write(unsetOperation(step.environment, 'KEY'));
      case 'delete':
        return await write({ environment: step.environment, action: { case: 'delete', value: {} } });
      case 'restore':
        return await write(restoreOperation(step.environment, step.revision));
      case 'mirror':
        return await calls.call(
          Mirrors.method.create,
          { mirror: { name: 'own', prefix: step.scope, confirmPrefix: true, target: folder('env/own') } },
          caller,
        );
      default:
        throw step satisfies never;
    }
  }
}

function refusalOf(error: unknown): unknown {
  if (error instanceof Refused) return error.refusal;
  throw error;
}

test('no sequence of calls shows or changes more than the documented roles of its users allow', async () => {
  const grants = fc.array(
    fc.record({
      subject: fc.constantFrom(...users),
      role: fc.oneof(role, fc.constantFrom<Role>('editor', 'maintainer')),
      scope: fc.constantFrom('blog/', 'shop/'),
    }),
    { minLength: 2, maxLength: 3 },
  );
  await fc.assert(
    fc.asyncProperty(grants, fc.array(steps, { minLength: 10, maxLength: 40, size: 'max' }), async (given, sequence) => {
      const api = await GuardedApi.start(
        given.map((each) => grantOf(each.subject, each.role, each.scope, each.role === 'maintainer' ? ['file/srv/env/'] : [])),
      );
      api.member.nowMs = Date.now();
      const app = new ProtectedApi(api);
      try {
        const scenario = new Scenario(app, given);
        await api.calls.call(Mirrors.method.create, { mirror: { name: 'hr', prefix: 'hr/', target: folder('env/hr') } }, 'root');
        for (const name of environments) await scenario.run({ kind: 'admin-set', environment: name, secret: false });
        await api.write(
          'root',
          ...sources.map((name) => grantOperation(name, child)),
          ...childOperations(child, ...sources),
          setOperation(child, { PIN: '4711' }, true),
        );
        for (const step of sequence) await scenario.run(step);
        await scenario.run({ kind: 'admin-wait' });
        await scenario.check();
        await scenario.checkPreviews();
        expect(scenario.violations).toEqual([]);
      } finally {
        // A sequence can block a return, which the worker logs with its problem.
        app.warnings.push(...app.warnings.splice(0).filter((fields) => !Object.hasOwn(fields as object, 'problem')));
        await app.close();
      }
    }),
    runs,
  );
}, 3_600_000);
