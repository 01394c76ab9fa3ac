import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { useFolder } from '../kit/folder.ts';

const folder = useFolder();
const cluster = await useCluster({ needs: 'mirrors', access: true, users: { olga: ['viewer shop/prod-old'] } });
const { admin, client } = cluster;
await admin.runAll(...['shop/prod', 'shop/prod-old', 'shop/prod/eu', 'shop-other/prod'].map((name) => `create ${name} A=1`));

const targetOf = (name: string) => ({ provider: 'file', directory: join(folder, name), format: 'dotenv' }) as const;
const creationOf = (name: string): string => `mirror create ${name} --file ${join(folder, name)} --delete-brake 100`;
const manifestOf = (name: string, fields: object): string =>
  JSON.stringify({
    apiVersion: 'env-cli.io/v1',
    kind: 'Mirror',
    metadata: { name },
    spec: { target: targetOf(name), deleteBrakePercent: 100, ...fields },
  });

async function deliveredBy(name: string): Promise<string[]> {
  await admin.run(`mirror wait ${name} --timeout 60s`);
  const files = readdirSync(join(folder, name), { recursive: true, encoding: 'utf8' });
  return files.flatMap((file) => /^([^.]*)\.env$/.exec(file)?.[1] ?? []).toSorted();
}

test.each([
  ['', 'Use --scope with one environment'],
  ['--prefix shop/prod', 'Use --scope shop/prod for one environment, or --scope shop/prod/ for a folder'],
  ['--prefix shop --dry-run', '--scope shop/ for a folder'],
])('mirror create with the selection "%s" is refused, and names --scope', async (flags, remedy) => {
  expect(await admin.output(`${creationOf('refused')} ${flags}`.trim(), { exitCode: 1 })).toContain(remedy);
  expect(existsSync(join(folder, 'refused'))).toBe(false);
});

test.each([{}, { prefix: 'shop/prod' }, { prefix: 'shop/', scope: 'blog/' }])(
  'the member refuses a new mirror of the SDK with %j',
  async (fields) => {
    const creation = client.mirrors.create({ name: 'refused', target: targetOf('refused'), ...fields });
    await expect(creation).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
  },
);

test.each([
  ['folder', '--scope shop/', ['shop/prod', 'shop/prod-old', 'shop/prod/eu']],
  ['all', '--scope /', ['shop-other/prod', 'shop/prod', 'shop/prod-old', 'shop/prod/eu']],
  ['prefix', '--prefix shop/prod --yes', ['shop/prod', 'shop/prod-old', 'shop/prod/eu']],
  ['one', '--scope shop/prod', ['shop/prod']],
])('the mirror %s with %s delivers what it names', async (name, flags, expected) => {
  await admin.run(`${creationOf(name)} ${flags}`);
  expect(await deliveredBy(name)).toEqual(expected);
});

test('a mirror of one environment stays one after an update that repeats its prefix, and after writes to similar names', async () => {
  await admin.runAll('mirror update one --drift report', 'set shop/prod-old A=2 --wait mirrored');
  await client.mirrors.update({ name: 'one', prefix: 'shop/prod', target: targetOf('one') });
  expect(await deliveredBy('one')).toEqual(['shop/prod']);
  expect(await admin.output('mirror list')).toMatch(/^one .* shop\/prod .*^prefix .* shop\/prod\* /ms);
  expect(await cluster.as('olga').output('mirror list')).not.toMatch(/^one /m);
});

test('an update cannot widen a mirror by omission, or to a prefix that is not confirmed', async () => {
  await expect(client.mirrors.update({ name: 'folder', target: targetOf('folder') })).rejects.toThrow('--scope');
  expect(await admin.output('mirror update folder --prefix shop', { exitCode: 1 })).toContain('--scope');
});

test.each([
  ['all', {}],
  ['prefix', { prefix: 'shop/prod' }],
  ['folder', { scope: 'shop/' }],
])('the manifest of the existing mirror %s with %j shows no difference', async (name, fields) => {
  expect(await admin.attempt('diff -f -', { stdin: manifestOf(name, fields) })).toMatchObject({ exitCode: 0 });
});

test('a change from a prefix to the same scope withdraws the similar names', async () => {
  await admin.run('apply -f -', { stdin: manifestOf('prefix', { scope: 'shop/prod' }) });
  expect(await deliveredBy('prefix')).toEqual(['shop/prod']);
});
