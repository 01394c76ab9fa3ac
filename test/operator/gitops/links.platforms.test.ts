import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { makePlan } from '../../../apps/cli/src/programs/manifests/make-plan.ts';
import { parseManifests } from '../../../apps/cli/src/programs/manifests/parse-manifests.ts';
import { writeSteps } from '../../../apps/cli/src/programs/manifests/step-write.ts';
import { useCluster } from '../../kit/cluster.ts';
import type { Result } from '../../kit/program.ts';
import { environmentYaml, objectYaml } from './manifests.ts';

const { admin, client } = await useCluster({ needs: 'keys' });
/** The output of all commands. */
let printed = '';

async function cli(line: string, ...documents: readonly string[]): Promise<Result> {
  const result = await admin.attempt(line, { stdin: documents.join('') });
  printed += result.output;
  return result;
}

async function valuesOf(name: string): Promise<Record<string, string | null>> {
  const { environment } = await client.environments.get(name, { view: 'full' });
  return Object.fromEntries(environment.variables.map((variable) => [variable.name, variable.value]));
}

const ends = (exitCode: number, message: string | RegExp) => ({ exitCode, stderr: expect.stringMatching(message) });
const applied = ends(0, 'Applied');
const matches = ends(0, 'already matches');
const key = { generate: { format: 'hex', bytes: 16 }, expires: '2031-03-01' };
const rules = {
  LEVEL: { required: true, enum: ['info', 'debug'] },
  KEY: { secret: true, maxAge: '90d' },
  URL: { required: true },
};
const schema = (team: string, variables: object = rules) =>
  objectYaml('Schema', team, { scope: `${team}/`, partial: [`${team}/base`], variables });
const base = (team: string, variables: Parameters<typeof environmentYaml>[1] = { LEVEL: 'info', KEY: key }) =>
  environmentYaml(`${team}/base`, variables, { linkGrants: [{ scope: `${team}/` }] });
const child = (team: string, name = 'prod') =>
  environmentYaml(`${team}/${name}`, { URL: { template: 'db://${KEY|url}/$${x}/${LEVEL}' } }, { parents: [`${team}/base`] });

test.each(['012', '021', '102', '120', '201', '210'])(
  'a schema, a base and a child apply in the order %s, and only once',
  async (order) => {
    const team = `t${order}`;
    const documents = order.split('').map((at) => [schema, base, child][Number(at)]!(team));
    const line = `apply -f - --set ${team} --prune`;
    expect(await cli(line, ...documents)).toMatchObject(ends(0, 'Applied 1 schema, and the environments at revision'));
    expect(await cli(line, ...documents)).toMatchObject({ ...matches, stdout: '' });
    const { KEY, URL } = await valuesOf(`${team}/prod`);
    expect([KEY?.length, URL === `db://${KEY}/\${x}/info`, printed.includes(KEY!)]).toEqual([32, true, false]);
  },
);

test('an inherited change is no difference, and a manifest without links keeps them, also with --prune', async () => {
  await cli('apply -f - --set old', base('old'), child('old'));
  await client.environments.set('old/base', { KEY: 'rotated', LEVEL: 'debug' });
  expect(await cli('diff -f -', child('old'))).toMatchObject(matches);
  const flat = [environmentYaml('old/base', { LEVEL: 'debug', KEY: {} }), environmentYaml('old/prod', { URL: {} })];
  expect(await cli('diff -f - --set old --prune', ...flat)).toMatchObject(matches);
  const own = environmentYaml('old/prod', { LEVEL: 'debug', URL: 'db://rotated/${x}/debug' });
  expect((await cli('apply -f -', own)).stdout).toMatch(
    /LEVEL +create +overrides old\/base\n.*URL +update +no longer a template/,
  );
  expect(await cli('diff -f -', own)).toMatchObject(matches);
});

test('a new expiry keeps a generated value, and an export contains the definitions', async () => {
  await cli('apply -f -', base('out'), child('out'));
  const before = await valuesOf('out/prod');
  for (const expires of ['never', '2032-01-01T12:00:00Z']) {
    expect((await cli('apply -f -', base('out', { KEY: { ...key, expires } }))).stdout).toMatch(/KEY +update +expiry/);
  }
  const { stdout } = await cli('export out/ --manifest -o json');
  expect(JSON.parse(stdout).items).toMatchObject([
    { spec: { linkGrants: [{ scope: 'out/' }], variables: [{ expires: '2032-01-01T12:00:00.000Z' }, { name: 'LEVEL' }] } },
    { spec: { parents: ['out/base'], variables: [{ name: 'URL' }] } },
  ]);
  expect(await cli('diff -f -', stdout)).toMatchObject(matches);
  for (const name of ['out/prod', 'out/base']) await client.environments.delete(name);
  expect(await cli('apply -f -', stdout)).toMatchObject(applied);
  expect(await valuesOf('out/prod')).toEqual(before);
  await client.environments.set('out/prod', { URL: { template: 'hunter2${LEVEL}', secret: true } });
  expect(await cli('export out/prod --manifest')).toMatchObject(ends(0, 'only its name'));
  expect(printed).not.toContain('hunter2');
});

test('a dry run shows dependents and refusals, and writes nothing', async () => {
  await cli('apply -f - --set dry', base('dry'), schema('dry'));
  await cli('apply -f -', child('dry'));
  const before = await valuesOf('dry/prod');
  expect(await cli('apply -f - --dry-run', base('dry', { LEVEL: 'debug' }))).toMatchObject({
    ...ends(0, '1 dependent would change'),
    stdout: expect.stringMatching(/dry\/prod +LEVEL +follow +from dry\/base\n.*URL +follow +template/),
  });
  expect(await cli('apply -f - --dry-run', base('dry', { LEVEL: 'loud' }))).toMatchObject(ends(1, /line \d+: .*LEVEL/));
  expect(await cli('apply -f - --dry-run', base('dry', { A: { template: '${' } }))).toMatchObject(
    ends(1, 'line 9: the template of A'),
  );
  const [prune, keyless] = ['apply -f - --set dry --prune', base('dry', { LEVEL: 'info' })];
  expect(await cli(`${prune} --dry-run`, keyless)).toMatchObject(ends(1, /dry\/prod/));
  expect((await cli(`${prune} --dry-run --freeze`, keyless)).stdout).toMatch(/dry\/prod +freeze/);
  expect(await valuesOf('dry/prod')).toEqual(before);
  expect(await cli(`${prune} --freeze`, keyless)).toMatchObject(ends(0, '1 dependent is frozen'));
});

test('the plan of a schema lists existing violations, and a wrong rule or link changes nothing', async () => {
  await client.environments.create('new/dev', { variables: { LEVEL: 'loud' } });
  expect(await cli('apply -f -', schema('new'), child('new'))).toMatchObject(ends(1, /new\/base.*Nothing was written/));
  expect(await cli('apply -f -', schema('new', { Z: {}, A: { pattern: '(' } }))).toMatchObject(
    ends(1, /line 12: .*pattern of A/),
  );
  expect(await cli('apply -f -', schema('new'))).toMatchObject({
    ...applied,
    stdout: expect.stringMatching(/Schema +new +create.*\n.*new\/dev +LEVEL +violation.*\n.*URL +violation/),
  });
});

test('--prune removes a variable with its rule, a grant with its link, and a base with its children', async () => {
  const prune = 'apply -f - --set cut --prune --delete-brake 100';
  await cli(prune, schema('cut'), base('cut'), child('cut'));
  const apart = [
    environmentYaml('cut/base', {}, { linkGrants: [] }),
    environmentYaml('cut/prod', {}, { parents: [] }),
    schema('cut', {}),
  ];
  expect(await cli(`${prune} --dry-run`, ...apart)).toMatchObject(ends(0, 'Only the write checks'));
  expect(await cli(prune, ...apart)).toMatchObject(applied);
  expect(await valuesOf('cut/prod')).toEqual({});
  expect((await client.environments.get('cut/base')).environment.links).toBeUndefined();
  expect(await cli(prune, base('cut'), child('cut'), child('cut', 'a'))).toMatchObject(applied);
  expect(await cli(prune, environmentYaml('cut/other', {}))).toMatchObject(applied);
  expect((await cli('list cut/ --names')).stdout).toBe('cut/other\n');
});

test('a plan stays valid after an inherited change, but not after another one', async () => {
  await cli('apply -f -', base('race'), child('race'));
  const manifests = parseManifests('f', environmentYaml('race/prod', { NEW: '1' }));
  const { environments: steps } = await makePlan(client, manifests, {}, new Date());
  await client.environments.set('race/base', { LEVEL: 'debug' });
  expect(await writeSteps(client, steps, (request) => client.environments.write(request, { dryRun: true }))).toMatchObject({
    changed: true,
  });
  await client.environments.set('race/prod', { NEW: 'manual' });
  await client.environments.set('race/base', { LEVEL: 'info' });
  await expect(writeSteps(client, steps, (request) => client.environments.write(request))).rejects.toMatchObject({
    reason: 'CONDITION_FAILED',
  });
});

test('the examples of links and schemas in the manual apply', async () => {
  const examples = readFileSync('docs/environments/gitops.md', 'utf8')
    .match(/(?<=### (?:Links|Schema)\n\n```yaml\n).*?(?=```\n)/gs)!
    .join('---\n');
  expect(await cli('apply -f -', examples)).toMatchObject(ends(0, 'Applied 1 schema, and the environments'));
  expect(await cli('diff -f -', examples)).toMatchObject(matches);
});

test('a plan names a secret that becomes plain through an override or the end of its template', async () => {
  await cli('apply -f -', base('bare'), child('bare'));
  const plain = { value: 'x', secret: false };
  const { stdout } = await cli('apply -f - --dry-run', environmentYaml('bare/prod', { KEY: plain, URL: plain }));
  expect(stdout).toMatch(/overrides bare\/base, no longer a secret\n.*no longer a template, no longer a secret/);
});
