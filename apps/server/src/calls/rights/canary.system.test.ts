import assert from 'node:assert/strict';
import { env } from 'node:process';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { create, type DescMethod, fromBinary, type Message, toBinary } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { readProgress } from '@env-cli/keyspace';
import {
  Access,
  AccessMode,
  ChangeRequests,
  Environments,
  Mirrors,
  type PipelineRequest,
  PipelineRequestSchema,
  Policies,
  Protections,
  RequestState,
  StatusSchema,
  View,
  type WatchRequest,
  WatchRequestSchema,
  WatchResponseSchema,
} from '@env-cli/wire';

import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';
import {
  childOperations,
  grantOperation,
  revokeOperation,
  schemaPolicy,
  templateOperation,
} from '../../testing/link-operations.ts';
import { keepOperation, restoreOperation, setOperation, unsetOperation } from '../../testing/operations.ts';
import { RandomMessages, SeededRandom } from '../../testing/random-message.ts';
import { type FaultSink, statusOf } from '../errors/faults.ts';
import { Refused } from '../errors/refusal.ts';
import { rpcStatusOf } from '../errors/status.ts';
import { internalProposal } from '../requests/internal-proposal.ts';
import { plainSecrets } from '../secrets/secrets.ts';

/** Random requests of each caller to each method. `CANARY_REQUESTS=10000` runs the long form. */
const requestsPerMethod = Number(env['CANARY_REQUESTS'] ?? 300);
const atOnce = 100;
/** Part of everything that the callers must not see. No request contains it. */
const marker = 'zq7canary';
/** Callers with rights for `payments/` in the default namespace only. */
const callers = { eve: 'viewer', ed: 'editor' } as const;

const faults: string[] = [];
const sink: FaultSink = {
  unexpected: (where, what, stack) => faults.push(`${where}: ${what}\n${stack}`),
  broken: (error) => faults.push(String(error.stack)),
};
const member = FakeMember.alone();
// The API compares the times of requests with the real clock.
member.nowMs = Date.now();
const secrets = { ...plainSecrets, hashKey: plainSecrets.hashKeyIn(member.tables) };
const inProcess = await InProcessApi.of(member, { deadlineMs: 20, faults: sink, hasTls: true, secrets });
/** For calls whose result must not depend on the load. */
const patient = await InProcessApi.of(member, { deadlineMs: 20_000, faults: sink, hasTls: true, secrets });
const random = new SeededRandom(20_261_223);
const messages = new RandomMessages(random);
/** Strings that would reveal a hidden value, besides the marker. */
const forbidden = [marker];
/** Responses with hidden content, by the method that returned them. */
const leaks = new Set<string>();
let answered = 0;

afterAll(() => Promise.all([inProcess.close(), patient.close()]));

const give = (subject: string, role: string, namespace: string, environments: string) =>
  ({ edit: { case: 'give', value: { subject, role, namespace, environments } } }) as const;

beforeAll(async () => {
  const root = `root-${marker}`;
  const hidden = { labels: { team: `team-${marker}` }, description: `about ${marker}` };
  const variables = [
    { name: 'KEY', value: Buffer.from(`plain ${marker}`), secret: false, comment: marker },
    { name: 'DB_URL', value: Buffer.from(`secret ${marker}`), secret: true },
  ];
  const write = (namespace: string, environment: string, value: object, principal = root) =>
    inProcess.call(
      Environments.method.write,
      { namespace, reason: principal === root ? marker : '', operations: [{ environment, action: { case: 'create', value } }] },
      principal,
    );
  // Requests name some of the hidden environments. Others can only be found.
  for (const name of ['a', 'b', 'a/b', `payments-${marker}`, `a/${marker}`, `${marker}/a`])
    await write('default', name, { ...hidden, variables });
  for (const name of ['payments/prod', `payments/${marker}`]) await write('other-space', name, { ...hidden, variables });
  await write(marker, 'payments/prod', { variables });
  await write('default', 'payments/prod', { variables: [{ ...variables[1]!, name: 'DB_URL' }] }, 'root');
  await addLinks(root);
  await inProcess.call(
    Mirrors.method.create,
    {
      mirror: {
        name: `m-${marker}`,
        namespace: 'other-space',
        prefix: 'payments/',
        target: { provider: { case: 'file', value: { directory: `/tmp/${marker}` } } },
      },
    },
    root,
  );
  await inProcess.call(
    Access.method.change,
    {
      edits: [
        // A caller sees who gave its own grants.
        give('chief', 'admin', '*', ''),
        give(root, 'admin', '*', ''),
        give('max', 'maintainer', '', 'team/'),
        ...Object.entries(callers).map(([name, role]) => give(name, role, '', 'payments/')),
        { edit: { case: 'setMode', value: AccessMode.ON } },
      ],
    },
    'chief',
  );
  const { environment } = await inProcess.call(
    Environments.method.get,
    { name: 'payments/prod', options: { view: View.MASKED } },
    root,
  );
  const hashes = environment!.variables.filter(({ secret }) => secret).map(({ valueHash }) => valueHash);
  assert.equal(hashes.filter(Boolean).length, 3);
  forbidden.push(...hashes);
});

const writeAs = (principal: string, ...operations: ReturnType<typeof setOperation>[]) =>
  inProcess.call(Environments.method.write, { operations }, principal);

/** `payments/prod` has hidden sources. It and `team/base` have hidden dependents, which are under a hidden schema. */
async function addLinks(root: string): Promise<void> {
  const [dependent, frozen] = [`${marker}/dependent`, `${marker}/frozen`];
  await writeAs(
    root,
    setOperation('a', { OPEN: 'granted' }, false),
    grantOperation('a', 'payments/', 'DB_URL'),
    grantOperation('a', 'team/', 'OPEN'),
    grantOperation('a', frozen),
    setOperation('base', { TOKEN: `inherited ${marker}` }, true),
    grantOperation('base', 'payments/'),
    grantOperation('base', '', 'KEY'),
  );
  await writeAs(
    'root',
    ...childOperations('payments/prod', 'base'),
    templateOperation('payments/prod', 'URL', `${marker}\${a:DB_URL}`),
  );
  for (const source of ['payments/prod', 'team/base'])
    await writeAs('root', setOperation(source, { KEY: '1' }, false), grantOperation(source, '', 'KEY'));
  for (const name of [dependent, frozen])
    await writeAs(root, templateOperation(name, marker, '${payments/prod:KEY}${team/base:KEY}'));
  await writeAs(root, ...childOperations(frozen, 'a'));
  await writeAs(root, revokeOperation('a', frozen));
  for (const policy of [
    schemaPolicy(marker, dependent, { variables: [{ name: marker, allowed: ['11', '21', '12', '22', marker] }] }),
    schemaPolicy('a', `${marker}/`, { closed: true }),
    schemaPolicy('b', '', { partial: [dependent], variables: [{ name: 'TOKEN', pattern: 'x' }] }),
  ])
    await inProcess.call(Policies.method.put, { policy }, root);
}

/** Searches a response, and the tokens in it. */
function inspect(method: DescMethod, bytes: Uint8Array, visible: readonly string[] = []): void {
  answered++;
  const text = visible.reduce((rest, name) => rest.replaceAll(name, ''), Buffer.from(bytes).toString('latin1'));
  const tokens = text.match(/[\w-]{16,}/g) ?? [];
  const contents = [text, ...tokens.map((token) => Buffer.from(token, 'base64url').toString('latin1'))];
  if (contents.some((content) => forbidden.some((word) => content.includes(word)))) leaks.add(method.name);
}

/** Searches an error as the client gets it. */
function inspectError(method: DescMethod, error: unknown, visible: readonly string[] = []): void {
  const failure = error instanceof Refused ? rpcStatusOf(error.refusal) : statusOf(error, method.name, sink);
  inspect(method, toBinary(StatusSchema, failure), visible);
}

const consume = async (
  method: DescMethod,
  stream: AsyncIterable<Uint8Array>,
  onMessage: (bytes: Uint8Array) => void = () => undefined,
): Promise<void> => {
  try {
    for await (const bytes of stream) {
      inspect(method, bytes);
      onMessage(bytes);
    }
  } catch (error) {
    inspectError(method, error);
  }
};

/** Random requests seldom have valid links. Returns the reason of the refusal, or `ok`. */
async function inspected(method: DescMethod, request: object, caller: string): Promise<string> {
  // The right `grant` for `team/base` shows the names of its dependents.
  const visible = caller === 'max' ? [`${marker}/dependent`, `${marker}/frozen`] : [];
  try {
    inspect(method, await patient.callRaw(method, create(method.input, request as never), caller), visible);
    return 'ok';
  } catch (error) {
    inspectError(method, error, visible);
    return error instanceof Refused ? error.refusal.code : String(error);
  }
}

test.each([
  ['ed', 'payments/prod'],
  ['max', 'team/base'],
])('%s learns no content of the hidden dependents, sources and schemas of %s', async (caller, name) => {
  const { write, preview, uses, explain, history, instances } = Environments.method;
  for (const [operation, outcome] of [
    [setOperation(name, { KEY: '2' }), 'ok'],
    [setOperation(name, { KEY: '3' }), 'schema-violation'],
    [unsetOperation(name, 'KEY'), 'reference-missing'],
    [{ environment: name, action: { case: 'delete', value: {} } }, 'source-in-use'],
  ] as const) {
    const operations = [operation];
    const withFreeze = caller === 'ed' && outcome === 'source-in-use' ? 'access-denied' : 'ok';
    expect(await inspected(preview, { write: { operations, freezeDependents: true } }, caller)).toBe(withFreeze);
    expect(await inspected(preview, { write: { operations } }, caller)).toBe(outcome);
    expect(await inspected(write, { operations }, caller)).toBe(outcome);
  }
  for (const method of [uses, history, instances]) expect(await inspected(method, { name }, caller)).toBe('ok');
  for (const method of [Policies.method.list, Policies.method.check]) expect(await inspected(method, {}, caller)).toBe('ok');
  for (const variable of ['URL', 'TOKEN']) await inspected(explain, { name, variable }, caller);
  expect(await inspected(Policies.method.delete, { name: 'a' }, caller)).toBe('access-denied');
  expect([...leaks]).toEqual([]);
});

test('a link shows only what a link grant gives to its environment', async () => {
  const { write, preview, get, explain } = Environments.method;
  const name = 'team/app';
  const links = [
    ...['a:OPEN', 'a:KEY', 'a:DB_URL', 'b:KEY', 'payments/prod:URL', 'payments/prod:TOKEN'].map((reference) => [
      templateOperation(name, 'A', `\${${reference}}`),
    ]),
    ...['a', 'base', 'payments/prod'].map((parent) => childOperations(name, parent)),
  ];
  for (const [at, operations] of links.entries()) {
    await inspected(preview, { write: { operations } }, 'max');
    expect(await inspected(write, { operations }, 'max')).toBe(at === 0 ? 'ok' : 'link-not-granted');
    for (const method of [get, explain])
      expect(await inspected(method, { name, variable: 'A', options: { view: View.FULL } }, 'max')).toBe('ok');
  }
  expect([...leaks]).toEqual([]);
});

const submitAs = async (principal: string, ...operations: ReturnType<typeof setOperation>[]): Promise<bigint> => {
  const request = { write: { operations }, runTime: timestampFromMs(member.nowMs + 1_000_000) };
  return (await patient.call(ChangeRequests.method.submit, request, principal)).request!.number;
};

/** Returns the numbers of the requests that the callers can see, and of the others. */
async function addRequests(): Promise<{ readonly visible: bigint[]; readonly hidden: bigint[] }> {
  const [root, name, dependent] = [`root-${marker}`, 'payments/guarded', `guarded-${marker}`];
  await writeAs(
    'chief',
    setOperation(name, { KEY: '1' }, false),
    setOperation(name, { PASS: `present ${marker}` }, true),
    grantOperation(name, '', 'KEY'),
  );
  await writeAs(root, templateOperation(dependent, marker, `${marker}\${${name}:KEY}`));
  const before = BigInt(member.revision);
  const temporary = (operation: ReturnType<typeof setOperation>, principal: string) =>
    patient.call(Environments.method.write, { operations: [operation], temporarySeconds: 1_000_000n }, principal);
  await temporary(setOperation(dependent, { [`T${marker}`]: marker }), root);
  await temporary(setOperation('payments/prod', { DB_URL: `temporary ${marker}` }), 'chief');
  const protections = [
    { scope: name, approvers: ['eve', 'ed', 'chief'] },
    ...[`a/${marker}`, 'b'].map((scope) => ({ scope, approvers: [root, `lead-${marker}`, `second-${marker}`] })),
  ];
  // A reader sees who has changed a visible protection, as in a history.
  for (const each of protections)
    await patient.call(Protections.method.put, { protections: [each] }, each.scope === name ? 'chief' : root);
  const visible = [
    await submitAs('chief', setOperation(name, { KEY: '2' })),
    await submitAs('chief', setOperation(name, { PASS: `next ${marker}` })),
    await submitAs('chief', setOperation(name, { NEW: `new ${marker}` }, true)),
    await submitAs('chief', keepOperation(name, 'PASS', { secret: false }), templateOperation(name, 'COPY', '${PASS}')),
    await submitAs('chief', templateOperation('payments/prod', 'COPY', '${a:DB_URL}')),
    await submitAs('chief', restoreOperation('payments/prod', before)),
  ];
  const hidden = [
    await submitAs(root, setOperation('b', { [marker]: marker })),
    await submitAs(root, setOperation(name, { KEY: marker }), setOperation(`a/${marker}`, { KEY: marker })),
  ];
  const policy = schemaPolicy(`guard-${marker}`, dependent, { variables: [{ name: marker, allowed: [`${marker}1`] }] });
  await patient.call(Policies.method.put, { policy }, root);
  return { visible, hidden };
}

test('no call for requests shows a secret, a hidden request or a hidden dependent, before or after a failure', async () => {
  const { submit, list, show, approve, close } = ChangeRequests.method;
  const { visible, hidden } = await addRequests();
  const readAll = async (caller: string): Promise<void> => {
    for (const number of [...visible, ...hidden])
      for (const view of [View.MASKED, View.FULL])
        expect(await inspected(show, { number, view }, caller)).toBe(visible.includes(number) ? 'ok' : 'request-not-found');
    for (const filter of [{}, { closed: true }, { temporaryValues: true }])
      expect(await inspected(list, filter, caller)).toBe('ok');
    for (const method of [Protections.method.list, Protections.method.changes, Protections.method.check])
      expect(await inspected(method, {}, caller)).toBe('ok');
  };
  for (const caller of Object.keys(callers)) {
    await readAll(caller);
    for (const number of [...visible, ...hidden]) {
      const { nonce } = await patient.call(show, { number }, 'chief');
      await inspected(approve, { number, nonce }, caller);
    }
    for (const number of hidden) expect(await inspected(close, { number }, caller)).toBe('request-not-found');
    for (const operation of [
      setOperation('payments/guarded', { KEY: '3', PASS: 'a guess' }),
      unsetOperation('payments/guarded', 'KEY'),
    ])
      await inspected(submit, { write: { operations: [operation] } }, caller);
  }
  // The hidden dependent refuses this request.
  const failing = { write: { operations: [unsetOperation('payments/guarded', 'KEY')], freezeDependents: false } };
  expect(await inspected(submit, failing, 'ed')).toBe('reference-missing');
  await writeAs(`root-${marker}`, templateOperation(`guarded-${marker}`, marker, `${marker}1`));
  const { number } = (await patient.call(submit, failing, 'ed')).request!;
  await writeAs(`root-${marker}`, templateOperation(`guarded-${marker}`, `U${marker}`, '${payments/guarded:KEY}'));
  for (const approver of ['eve', 'chief'])
    await patient.call(approve, { number, nonce: (await patient.call(show, { number }, 'chief')).nonce }, approver);
  visible.push(number);
  await readAll('ed');
  const run = internalProposal({ kind: 'run-request', number: Number(number), denied: [], checks: [] }, { principal: 'worker' });
  await member.propose({ ...run, authorisationRevision: readProgress(member.tables).accessVersion }, Infinity);
  const { state, problem } = (await patient.call(show, { number }, 'chief')).request!;
  expect([state, problem]).toEqual([RequestState.FAILED, expect.stringContaining(marker)]);
  for (const caller of Object.keys(callers)) await readAll(caller);
  expect(await inspected(close, { number }, 'ed')).toBe('ok');
  expect([...leaks]).toEqual([]);
});

test('no response, error or token contains anything outside the rights of its caller', async () => {
  const { unary } = inProcess;
  const callOnce = async (method: DescMethod, caller: string): Promise<void> => {
    try {
      inspect(method, await inProcess.callRaw(method, messages.of(method.input), caller));
    } catch (error) {
      inspectError(method, error);
    }
  };
  const streamOnce = async (caller: string): Promise<void> => {
    const watch = inProcess.start(Environments.method.watch, caller);
    const pipeline = inProcess.start(Environments.method.pipeline, caller);
    for (let at = 1; at <= 10; at++) {
      watch.send({ ...(messages.of(WatchRequestSchema) as WatchRequest), watchId: BigInt(at) });
      const calls = messages.of(PipelineRequestSchema) as PipelineRequest;
      for (const [place, call] of calls.calls.entries()) call.id = BigInt(at * 10 + place);
      pipeline.send(calls);
    }
    // The stream ends after the first changes of a valid watch.
    const lastWatch = 99n;
    watch.send(
      create(WatchRequestSchema, {
        watchId: lastWatch,
        action: { case: 'start', value: { scope: { case: 'prefix', value: 'payments/' }, startRevision: 1n } },
      }),
    );
    setImmediate(() => pipeline.end());
    await Promise.all([
      consume(Environments.method.watch, inProcess.responses(watch), (bytes) => {
        const { watchId, event } = fromBinary(WatchResponseSchema, bytes);
        if (watchId === lastWatch && event.case !== 'started') watch.cancel();
      }),
      consume(Environments.method.pipeline, inProcess.responses(pipeline)),
    ]);
  };
  for (const caller of Object.keys(callers)) {
    // Random requests seldom have a valid delimiter.
    for (const filter of [{}, { variable: 'DB_URL' }, { namesOnly: true, pageSize: 1 }]) {
      const { list } = Environments.method;
      inspect(list, await inProcess.callRaw(list, create(list.input, { delimiter: '/', ...filter }), caller));
    }
    for (const method of unary) {
      for (let made = 0; made < requestsPerMethod; made += atOnce)
        await Promise.all(Array.from({ length: Math.min(atOnce, requestsPerMethod) }, () => callOnce(method, caller)));
    }
    for (let made = 0; made < requestsPerMethod; made += 10) await streamOnce(caller);
  }
  expect([...leaks]).toEqual([]);
  expect(faults).toEqual([]);
  expect(answered).toBeGreaterThan(requestsPerMethod * unary.length * Object.keys(callers).length);
}, 3_600_000);

test('the search finds what an administrator can see', async () => {
  const before = new Set(leaks);
  const request = { name: 'a', options: { view: View.MASKED } };
  const { $typeName, ...response } = await inProcess.call(Environments.method.get, request, `root-${marker}`);
  inspect(Environments.method.get, toBinary(Environments.method.get.output, { $typeName, ...response } as Message as never));
  expect([...leaks].filter((name) => !before.has(name))).toEqual(['Get']);
});
