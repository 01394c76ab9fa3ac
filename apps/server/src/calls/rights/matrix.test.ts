import { readFileSync, writeFileSync } from 'node:fs';
import { env } from 'node:process';

import { type Role, roles } from '@env-cli/access';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { create, type DescMethod } from '@bufbuild/protobuf';
import { Access, AccessMode, Clouds, Cluster, Environments, Mirrors, Regions, Routes, Sessions, View } from '@env-cli/wire';

import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';
import type { FaultSink } from '../errors/faults.ts';
import { Refused } from '../errors/refusal.ts';
import { reasonOf } from '../errors/rows.ts';
import { apiServices } from './rules.ts';

const sink: FaultSink = { unexpected: () => undefined, broken: () => undefined };
const inProcess = await InProcessApi.of(FakeMember.alone(), { deadlineMs: 200, faults: sink, hasTls: true });
afterAll(() => inProcess.close());

interface Place {
  readonly namespace: string;
  readonly name: string;
  /** 0 for the newest state. */
  readonly revision: bigint;
}

/** Where a request applies, if the caller has a grant for `payments/` in the namespace `default`. */
const places = {
  'in the scope': { namespace: 'default', name: 'payments/prod', revision: 0n },
  'in the scope, past revision': { namespace: 'default', name: 'payments/prod', revision: 1n },
  'in the scope, deleted': { namespace: 'default', name: 'payments/old', revision: 0n },
  'beside the scope': { namespace: 'default', name: 'payroll/prod', revision: 0n },
  'other namespace': { namespace: 'other-space', name: 'payments/prod', revision: 0n },
} as const satisfies Record<string, Place>;

type Request = (place: Place) => object;
const read =
  (view: View): Request =>
  ({ namespace, name, revision }) => ({ namespace, name, options: { view, revision } });
const write =
  (action: object, conditions: (place: Place) => object[] = () => []): Request =>
  (place) => ({
    namespace: place.namespace,
    operations: [{ environment: place.name, action }],
    conditions: conditions(place),
  });
const set = { case: 'set', value: { variables: [{ name: 'A', value: '1', secret: false }] } };
const hasValue = ({ name }: Place): object[] => [
  {
    environment: name,
    demand: { case: 'variable', value: { name: 'A', demand: { case: 'value', value: '1' } } },
  },
];
const nothing: Request = () => ({});
const mirror: Request = ({ namespace, name }) => ({
  mirror: { namespace, name: 'm', prefix: name, target: { provider: { case: 'file', value: { directory: '/tmp/x' } } } },
});
const named: Request = ({ namespace }) => ({ namespace, name: 'm' });
const inStore: Request = ({ namespace, name }) => ({ namespace, name, environment: name });
const conflict: Request = ({ namespace, name }) => ({ namespace, prefix: name, id: { name }, ids: [{ name }] });
const grant =
  (subject: string, role: string): Request =>
  ({ namespace, name }) => ({ edits: [{ edit: { case: 'give', value: { subject, role, namespace, environments: name } } }] });

/** One request for each form of a method with other rights. */
const requests: readonly (readonly [form: string, method: DescMethod, request: Request])[] = [
  ['masked', Environments.method.get, read(View.MASKED)],
  ['with secrets', Environments.method.get, read(View.FULL)],
  ['masked', Environments.method.batchGet, ({ namespace, name }) => ({ namespace, names: [name] })],
  ['names', Environments.method.list, ({ namespace, name }) => ({ namespace, prefix: name, namesOnly: true })],
  [
    'names by variable',
    Environments.method.list,
    ({ namespace, name }) => ({ namespace, prefix: name, namesOnly: true, variable: 'A' }),
  ],
  ['', Environments.method.namespaces, nothing],
  ['masked', Environments.method.list, ({ namespace, name }) => ({ namespace, prefix: name })],
  [
    'with secrets',
    Environments.method.list,
    ({ namespace, name }) => ({ namespace, prefix: name, options: { view: View.FULL } }),
  ],
  ['set', Environments.method.write, write(set)],
  ['if a value is equal', Environments.method.write, write(set, hasValue)],
  ['delete', Environments.method.write, write({ case: 'delete', value: {} })],
  ['masked', Environments.method.history, read(View.MASKED)],
  ['masked', Environments.method.diff, ({ namespace, name }) => ({ namespace, name, otherName: name })],
  ['', Environments.method.sealingKey, nothing],
  ['', Environments.method.compareSecrets, ({ namespace, name }) => ({ namespace, name })],
  ['', Routes.method.locate, ({ namespace, name }) => ({ namespace, name })],
  ['', Sessions.method.open, () => ({ sessionId: new Uint8Array(16).fill(1) })],
  ['', Sessions.method.keepAlive, () => ({ sessionId: new Uint8Array(16).fill(1) })],
  ['', Sessions.method.close, () => ({ sessionId: new Uint8Array(16).fill(2) })],
  ['', Mirrors.method.create, mirror],
  ['', Mirrors.method.update, mirror],
  ['', Mirrors.method.preview, mirror],
  ...(['delete', 'list', 'status', 'plan', 'retry', 'pause', 'resume'] as const).map(
    (name) => ['', Mirrors.method[name], named] as const,
  ),
  ['', Mirrors.method.wait, ({ namespace }) => ({ namespace, names: ['m'] })],
  ...Clouds.methods.map((method) => ['', method, inStore] as const),
  ...Cluster.methods.filter(({ methodKind }) => methodKind === 'unary').map((method) => ['', method, nothing] as const),
  ['new holders', Cluster.method.rotateMasterKey, () => ({ to: ['file'] })],
  ['clear', Cluster.method.alarms, () => ({ clear: [{ memberId: 1n }] })],
  ['', Access.method.whoAmI, nothing],
  ['own rights', Access.method.canI, ({ namespace, name }) => ({ verb: 'read', namespace, environment: name })],
  [
    'rights of others',
    Access.method.canI,
    ({ namespace, name }) => ({ verb: 'read', namespace, environment: name, subject: 'x' }),
  ],
  ['', Access.method.show, nothing],
  ['give viewer', Access.method.change, grant('new', 'viewer')],
  ['give maintainer', Access.method.change, grant('new', 'maintainer')],
  ['switch off', Access.method.change, () => ({ edits: [{ edit: { case: 'setMode', value: AccessMode.OFF } }], version: 1n })],
  ['delete an issuer', Access.method.change, () => ({ edits: [{ edit: { case: 'deleteIssuer', value: 'x' } }] })],
  ['block an identity', Access.method.change, () => ({ edits: [{ edit: { case: 'limitIdentity', value: { subject: 'x' } } }] })],
  ['', Access.method.denials, nothing],
  ['', Access.method.auditAnchors, nothing],
  ['', Access.method.createToken, ({ namespace, name }) => ({ namespace, service: name })],
  ['', Access.method.tokens, ({ namespace, name }) => ({ namespace, service: name })],
  ['an unknown token', Access.method.deleteToken, () => ({ id: 'unknown' })],
  ['', Access.method.issuers, nothing],
  ['', Access.method.testToken, nothing],
  ['', Access.method.loginOptions, nothing],
  ...Regions.methods.map((method) => ['', method, conflict] as const),
  ['with secrets', Regions.method.getConflict, (place) => ({ ...conflict(place), view: View.FULL })],
];

/** Streams have no rule of their own: their requests need the same rights as the unary calls. */
const streams = new Set(['WatchSet', 'Watch', 'Pipeline', 'Backup', 'Audit']);

const scoped: readonly Role[] = ['viewer', 'consumer', 'editor', 'developer', 'maintainer'];
/** The roles for environments come first. */
const columns = [...scoped, ...roles.filter((role) => !scoped.includes(role))];
const denials = new Set(['ACCESS_DENIED', 'GRANT_EXCEEDS', 'UNIDENTIFIED']);

const give = (subject: string, role: Role) => {
  const scope = scoped.includes(role) ? { namespace: 'default', environments: 'payments/' } : { namespace: '*' };
  const targets = role === 'maintainer' ? ['file/tmp/'] : [];
  return { edit: { case: 'give', value: { subject, role, ...scope, targets } } } as const;
};

beforeAll(async () => {
  const add = (namespace: string, environment: string) =>
    inProcess.call(
      Environments.method.write,
      { namespace, operations: [{ environment, action: { case: 'create', value: {} } }] },
      'root',
    );
  for (const { namespace, name } of Object.values(places)) await add(namespace, name).catch(() => undefined);
  await inProcess.call(
    Environments.method.write,
    { operations: [{ environment: 'payments/old', action: { case: 'delete', value: {} } }] },
    'root',
  );
  await inProcess.call(
    Access.method.change,
    {
      edits: [
        give('root', 'admin'),
        ...roles.map((role) => give(`a-${role}`, role)),
        { edit: { case: 'setMode', value: AccessMode.ON } },
      ],
    },
    'root',
  );
});

/** Whether the rights of a caller allow a request. Its result can still be another error. */
async function isAllowed(method: DescMethod, request: object, principal: string): Promise<boolean> {
  try {
    await inProcess.callRaw(method, create(method.input, request as never), principal);
    return true;
  } catch (error) {
    return !(error instanceof Refused && denials.has(reasonOf(error.refusal.code)));
  }
}

/** A cell lists where the role allows the request. */
async function cellOf(method: DescMethod, request: Request, role: Role): Promise<string> {
  const allowed: string[] = [];
  for (const [where, place] of Object.entries(places)) {
    if (await isAllowed(method, request(place), `a-${role}`)) allowed.push(where);
  }
  const inScope = Object.keys(places).filter((where) => where.startsWith('in'));
  const inNamespace = Object.keys(places).filter((where) => where !== 'other namespace');
  if (allowed.length === 0) return '–';
  if (allowed.length === Object.keys(places).length) return 'yes';
  if (allowed.join() === inNamespace.join()) return 'namespace';
  return allowed.join() === inScope.join() ? 'scope' : `only ${allowed.join(' and ')}`;
}

const page = new URL('../../../../../docs/access-matrix.md', import.meta.url);
const head = `# Rights of each role

The table shows what each role allows while access control is on.
A test compares it with a member: \`MATRIX=write npm test -- apps/server/src/calls/rights/matrix\` writes the table again.

- \`yes\`: allowed. The response contains only what the caller can see.
- \`scope\`: allowed for the environments of the grant, also for past revisions and deleted environments. Denied for other names and other namespaces.
- \`namespace\`: allowed in the namespace of the grant. Mirrors whose environments the caller cannot read look as if they did not exist, and other
  calls need the right \`mirror\` for all environments of the mirror.
- \`–\`: denied.

\`Environments.CompareSecrets\` compares values only with the right \`reveal\`. Otherwise it only checks that sealed values open.
The grant of \`maintainer\` names the target of the mirror. Calls of \`Clouds\` also need \`reveal\` for each mirror whose target overlaps their place.
\`Access.CreateToken\` also needs all rights of the service.
A write also needs \`reveal\` if it could make a secret readable ([access.md](access.md#what-an-editor-can-do)).
\`operator\`, \`backup\`, \`auditor\` and \`admin\` apply to the whole cluster.
Calls in a \`Pipeline\` and in a \`Watch\` need the same rights as \`Get\`, \`BatchGet\`, \`List\` and \`Write\`. \`Cluster.Backup\` needs the role \`backup\` or \`admin\`.

`;

test('each role allows exactly the requests in the table', async () => {
  const rows: string[][] = [['request', ...columns]];
  for (const [form, method, request] of requests) {
    const cells: string[] = [];
    for (const role of columns) cells.push(await cellOf(method, request, role));
    rows.push([`\`${method.parent.name}.${method.name}\`${form === '' ? '' : `, ${form}`}`, ...cells]);
  }
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
  const lines = rows.map((row) => `| ${row.map((cell, column) => cell.padEnd(widths[column]!)).join(' | ')} |`);
  lines.splice(1, 0, `| ${widths.map((width) => '-'.repeat(width)).join(' | ')} |`);
  const text = `${head}${lines.join('\n')}\n`;
  if (env['MATRIX'] === 'write') writeFileSync(page, text);
  expect(text).toBe(readFileSync(page, 'utf8'));
}, 60_000);

test('the table has each method of the API', () => {
  const known = new Set(requests.map(([, method]) => method));
  const missing = apiServices
    .flatMap((service) => service.methods)
    .filter((method) => !known.has(method) && !streams.has(method.name));
  expect(missing.map(({ name }) => name)).toEqual([]);
});
