import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import type { Result } from '../../kit/program.ts';

const { admin, client, folder } = await useCluster();
writeIn(folder, 'files/dry.env', 'A=2');
writeIn(folder, 'all.jsonl', '{"name":"dry","variables":{"A":"2"}}');
const editor = writeIn(folder, 'editor.cjs', "require('fs').writeFileSync(process.argv[2], 'A=2')");

const cli = (line: string): Promise<Result> =>
  admin.attempt(line.replaceAll('~', folder), { env: { EDITOR: `"${process.execPath}" "${editor}"` } });

async function valuesOf(name: string): Promise<Record<string, string>> {
  const { environment } = await client.environments.get(name, { view: 'full' });
  return Object.fromEntries(environment.variables.map((each) => [each.name, `${each.secret ? '*' : ''}${each.value}`]));
}

test('docs/environments/promotion.md shows the real output of its commands', async () => {
  const shown = [...readFileSync('docs/environments/promotion.md', 'utf8').matchAll(/```console\n([^`]*)```/g)]
    .map(([, block]) => block)
    .join('');
  let real = '';
  for (const [line, command] of shown.matchAll(/^\$ env-cli (.+)\n/gm)) real += line + (await cli(command!)).output;
  expect(real).toBe(shown);
  expect(await valuesOf('shop/prod')).toEqual({
    DB_HOST: 'db.prod',
    RETRIES: '4',
    COOKIE_KEY: expect.stringMatching(/^\*[A-Za-z0-9]{43}$/),
  });
});

test.each([
  ['set dry A=2 --wait mirrored', '~ A: 1 → 2'],
  ['set dry A=1', 'Nothing would change.'],
  ['set dry --generate KEY', '+ KEY=(secret, 43 bytes)'],
  ['mark dry A --comment c', 'comment none → c'],
  ['unset dry A', '- A=1'],
  ['create wet A=1', 'wet would be created'],
  ['copy dry wet', '+ A=1'],
  ['promote dry wet --create', '+ A=1'],
  ['delete dry', 'dry would be deleted'],
  ['delete dry -o json', '"kind": "deleted"'],
  ['delete none', 'does not exist'],
  ['edit dry', '~ A: 1 → 2'],
  ['import ~/files/dry.env dry', '~ A: 1 → 2'],
  ['import ~/files /', '~ A: 1 → 2'],
  ['import ~/all.jsonl', '~ A: 1 → 2'],
  ['import ~/files / -o json', '{"changed":true}'],
  ['import ~/all.jsonl none/', 'line 1'],
])('%s --dry-run prints "%s", and writes nothing', async (line, expected) => {
  const { revision } = await client.environments.set('dry', { A: '1' }, { createIfAbsent: true });
  const { output } = await cli(`${line} --dry-run`);
  expect(output).toContain(expected);
  expect(output).not.toMatch(/at revision|Imported|Written/);
  expect((await client.environments.get('dry')).header.revision).toBe(revision);
});

test('a dry run shows that a secret and its templates would become plain, without their values', async () => {
  const variables = { KEY: { value: 'hush', secret: true }, URL: { template: 'x:${KEY}' }, HOST: 'h' };
  await client.environments.create('marks', { variables });
  const { output } = await cli('mark marks KEY --no-secret --dry-run');
  expect(output).toMatch(/~ KEY: .*, no longer a secret\n/);
  expect(output).toContain('Masked here, but plain in marks after the write: KEY, URL.');
  expect(output).not.toContain('hush');
  expect((await cli('mark marks HOST --secret --dry-run')).output).toMatch(/, marked as secret\nNothing was written/);
});

test('a secret moves only by its name, is never printed, and then fails the check as reused', async () => {
  await cli('create keys/dev --generate KEY:hex:16');
  const { KEY } = await valuesOf('keys/dev');
  expect(KEY).toMatch(/^\*[0-9a-f]{32}$/);
  expect((await cli('promote keys/dev keys/prod --create')).output).toContain('KEY: a secret, which stays missing');
  expect(await cli('compare keys/ --check')).toMatchObject({ exitCode: 1, output: expect.stringContaining('(missing)') });
  for (const flags of [' --dry-run -o json', '', ' -o json'])
    expect((await cli(`promote keys/dev keys/prod KEY${flags}`)).output).not.toContain(KEY!.slice(1));
  expect(await valuesOf('keys/prod')).toEqual({ KEY });
  expect(await cli('compare keys/ --check')).toMatchObject({
    exitCode: 1,
    output: expect.stringContaining('(secret of keys/dev)'),
  });
  await cli('set keys/prod --generate KEY');
  expect((await cli('compare keys/ --check')).exitCode).toBe(0);
});

test('a promotion takes the reviewed state, and an older or recreated source or another region reverts nothing', async () => {
  const { revision } = await client.environments.create('back/a', { variables: { A: '1' } });
  const [pinned] = /--revision \d+ --if-revision \d+/.exec((await cli('promote back/a back/b --create --dry-run')).output)!;
  await cli('set back/a B=2');
  await cli(`promote back/a back/b --create ${pinned}`);
  expect(await valuesOf('back/b')).toEqual({ A: '1' });
  await cli('promote back/a back/b');
  expect((await cli(`promote back/a back/b --revision ${revision}`)).output).toContain('already promoted');
  for (const line of ['delete back/a', 'create back/a C=3', 'promote back/a back/b']) await cli(line);
  expect(await valuesOf('back/b')).toEqual({ A: '1', B: '2', C: '3' });
  await client.environments.write({
    operations: [{ kind: 'label', environment: 'back/b', set: { 'promote/source': 'back.a-00000000' } }],
  });
  expect((await cli('promote back/a back/b')).output).toContain('another region');
});

test('a promotion removes an own or inherited type, and keeps the expiry of an unchanged value', async () => {
  const { environments } = client;
  const expireTime = new Date('2099-01-01');
  await environments.create('typed/a', { variables: { A: '1', B: 'auto' } });
  await environments.create('typed/base', { variables: { B: { value: '2', type: 'number' } } });
  await environments.create('typed/b', { variables: { A: { value: '1', type: 'number', expireTime } } });
  await cli('link grant typed/base typed/');
  await environments.write({ operations: [{ kind: 'set-parents', environment: 'typed/b', parents: ['typed/base'] }] });
  for (const name of ['A', 'B']) await cli(`promote typed/a typed/b ${name}`);
  expect((await environments.get('typed/b')).environment.variables).toMatchObject([
    { value: '1', type: null, expireTime },
    { value: 'auto', type: null },
  ]);
});

const compact = async () => client.cluster.compact((await client.environments.get('old/a')).header.revision);

test('a promotion survives a compaction that kept its earlier state, and otherwise only adds', async () => {
  await cli('create old/a A=1');
  await cli('promote old/a old/b --create');
  await compact();
  await cli('set old/a A=2');
  expect((await cli('promote old/a old/b --if-revision 1')).exitCode).not.toBe(0);
  expect((await cli('promote old/a old/b')).output).toContain('~ A: 1 → 2');
  await cli('set old/a A=3 B=1');
  await compact();
  expect((await cli('promote old/a old/b')).output).toContain('No earlier promotion');
  expect(await valuesOf('old/b')).toEqual({ A: '2', B: '1' });
});

test.each([
  'set dry',
  'set dry --generate A=pasted',
  'set dry --generate A:pasted',
  'set dry --generate A:hex:4',
  'set dry A=1 --generate A',
  'set dry --generate A --no-secret',
  'compare dry',
  'promote dry dry',
  'promote dry wet A=pasted',
])('%s is a usage error that quotes no value', async (line) => {
  expect(await cli(line)).toMatchObject({ exitCode: 2, output: expect.not.stringContaining('pasted') });
});
