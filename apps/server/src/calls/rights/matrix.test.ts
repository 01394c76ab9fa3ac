import { readFileSync, writeFileSync } from 'node:fs';
import { env } from 'node:process';

import { type Role, roles } from '@env-cli/access';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { create, type DescMethod } from '@bufbuild/protobuf';

import { places, prepareMatrix, type Request, requests, scoped } from '../../testing/access-matrix.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';
import type { FaultSink } from '../errors/faults.ts';
import { Refused } from '../errors/refusal.ts';
import { reasonOf } from '../errors/rows.ts';
import { apiServices } from './rules.ts';

const sink: FaultSink = { unexpected: () => undefined, broken: () => undefined };
const inProcess = await InProcessApi.of(FakeMember.alone(), { deadlineMs: 200, faults: sink, hasTls: true });
afterAll(() => inProcess.close());

/** Streams have no rule of their own: their requests need the same rights as the unary calls. */
const streams = new Set(['WatchSet', 'Watch', 'Pipeline', 'Backup', 'Audit']);

/** The roles for environments come first. */
const listedRoles = [...scoped, ...roles.filter((role) => !scoped.includes(role) && role !== 'admin')];
const denials = new Set(['ACCESS_DENIED', 'GRANT_EXCEEDS', 'UNIDENTIFIED']);

beforeAll(() => prepareMatrix(inProcess));

/** Whether the rights of a caller allow a request. Its result can still be another error. */
async function isAllowed(method: DescMethod, request: object, principal: string): Promise<boolean> {
  try {
    await inProcess.callRaw(method, create(method.input, request as never), principal);
    return true;
  } catch (error) {
    return !(error instanceof Refused && denials.has(reasonOf(error.refusal.code)));
  }
}

/** Where the role allows the request, or null if nowhere. */
async function reachOf(method: DescMethod, request: Request, role: Role): Promise<string | null> {
  const allowed: string[] = [];
  for (const [where, place] of Object.entries(places)) {
    if (await isAllowed(method, request(place), `a-${role}`)) allowed.push(where);
  }
  const inScope = Object.keys(places).filter((where) => where.startsWith('in'));
  const inNamespace = Object.keys(places).filter((where) => where !== 'other namespace');
  if (allowed.length === 0) return null;
  if (allowed.length === Object.keys(places).length) return 'everywhere';
  if (allowed.join() === inNamespace.join()) return 'namespace';
  return allowed.join() === inScope.join() ? 'scope' : `only ${allowed.join(' and ')}`;
}

/** The roles that allow a request, grouped by their reach. */
async function rolesOf(method: DescMethod, request: Request): Promise<string> {
  const byReach = new Map<string, Role[]>();
  for (const role of listedRoles) {
    const reach = await reachOf(method, request, role);
    if (reach !== null) byReach.set(reach, [...(byReach.get(reach) ?? []), role]);
  }
  if (byReach.get('everywhere')?.length === listedRoles.length) return 'all';
  const groups = [...byReach].map(([reach, names]) => names.join(', ') + (reach === 'everywhere' ? '' : ` (${reach})`));
  return groups.join('; ') || 'admin';
}

const page = new URL('../../../../../docs/reference/access-matrix.md', import.meta.url);
const head = `# Rights of each role

The table lists the roles that allow each request while access control is on. The role \`admin\` allows all requests.
A response contains only what the caller can see.
A test compares it with a member: \`MATRIX=write npm test -- apps/server/src/calls/rights/matrix\` writes the table again.

- _scope_: allowed for the environments of the grant, also for past revisions and deleted environments. Denied for other names and other namespaces.
- _namespace_: allowed in the namespace of the grant. Mirrors whose environments the caller cannot read look as if they did not exist, and other
  calls need the right \`mirror\` for all environments of the mirror. The caller sees only the policies of names that it can read.

\`Environments.CompareSecrets\` compares values only with the right \`reveal\`. Otherwise it only checks that sealed values open.
The grant of \`maintainer\` names the target of the mirror. Calls of \`Clouds\` also need \`reveal\` for each mirror whose target overlaps their place.
\`Access.CreateToken\` also needs all rights of the service. The calls of \`People\` for passkeys need the login of a person, and \`End\` finds only the caller's own credentials without \`admin\`.
A write also needs \`reveal\` if it could make a secret readable ([Access control](../guide/access.md#what-an-editor-can-do)).
\`operator\`, \`backup\`, \`auditor\` and \`admin\` apply to the whole cluster.
Calls in a \`Pipeline\` and in a \`Watch\` need the same rights as \`Get\`, \`BatchGet\`, \`List\` and \`Write\`. \`Cluster.Backup\` needs the role \`backup\` or \`admin\`.

`;

test('each role allows exactly the requests in the table', async () => {
  const rows: string[][] = [['request', 'roles']];
  for (const [form, method, request] of requests) {
    expect(await reachOf(method, request, 'admin')).toBe('everywhere');
    rows.push([`\`${method.parent.name}.${method.name}\`${form === '' ? '' : `, ${form}`}`, await rolesOf(method, request)]);
  }
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
  const lines = rows.map((row) => `| ${row.map((cell, column) => cell.padEnd(widths[column]!)).join(' | ')} |`);
  lines.splice(1, 0, `| ${widths.map((width) => '-'.repeat(width)).join(' | ')} |`);
  const text = `${head}${lines.join('\n')}\n`;
  if (env['MATRIX'] === 'write') writeFileSync(page, text);
  expect(text).toBe(readFileSync(page, 'utf8'));
});

test('the table has each method of the API', () => {
  const known = new Set(requests.map(([, method]) => method));
  const missing = apiServices
    .flatMap((service) => service.methods)
    .filter((method) => !known.has(method) && !streams.has(method.name));
  expect(missing.map(({ name }) => name)).toEqual([]);
});
