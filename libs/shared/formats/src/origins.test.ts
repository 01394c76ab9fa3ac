import { expect, test } from '@jest/globals';

import { type FileOptions, parseVariables } from './variables-file.ts';

const read = (name: string, text: string, options: Partial<FileOptions> = {}) =>
  parseVariables(name, Buffer.from(text), { format: null, resolveReferences: false, ...options });

const warningsOf = async (...parameters: Parameters<typeof read>): Promise<string> =>
  (await read(...parameters)).warnings.map(({ name, problem }) => `${name}: ${problem}`).join('\n');

const vercel = '# Created by Vercel CLI\n';

test.each([
  ['.env', 'A=hunter2$$1', 'hunter2$$1', '--format compose-env'],
  ['.env', 'A="$$2y$$hunter2"', '$$2y$$hunter2', '--format compose-env'],
  ['.env', 'A=hunter2\\$lake', 'hunter2\\$lake', 'Next.js and Vite'],
  ['.env', "A='hunter2\\$lake'", 'hunter2\\$lake', 'Next.js and Vite'],
  ['.env', 'A=$(pass show hunter2)', '$(pass show hunter2)', 'a command of a shell'],
  ['.env', 'A="x$(cat hunter2)"', 'x$(cat hunter2)', 'a command of a shell'],
  ['.envrc', 'A=`cat hunter2`', 'cat hunter2', 'a command of a shell'],
  ['.env', 'export A="x`cat hunter2`"', 'x`cat hunter2`', 'a command of a shell'],
  ['.envrc', 'export A=db hunter2=1', 'db hunter2=1', 'a further variable'],
  ['.env', 'A=hunter2 PORT=1', 'hunter2 PORT=1', 'a further variable'],
  ['a.sh', 'A=hunter2;B=1', 'hunter2;B=1', 'a further variable'],
  ['a.sh', 'A=hunter2; export A', 'hunter2; export A', 'a shell would change'],
  ['a', '#!/bin/sh\nA=~/hunter2', '~/hunter2', 'a shell would change'],
  ['.envrc', 'export A=$PWD/hunter2', '$PWD/hunter2', 'a $NAME remains text'],
  ['.env', `${vercel}A="hunter2\\\\b"`, 'hunter2\\b', '--format vercel'],
  ['.env', `${vercel}A="hunter2"#b"\nB=1`, 'hunter2', '--format vercel'],
  ['.env', 'A=[SENSITIVE]', '[SENSITIVE]', 'only a placeholder'],
  ['a.json', '{"A": "op://shop/hunter2/password"}', 'op://shop/hunter2/password', "'op inject"],
  ['a.yaml', 'A: vault:secret/hunter2#key', 'vault:secret/hunter2#key', 'address in Vault'],
])('in %s, %j keeps its value and gets a warning without it', async (name, text, value, advice) => {
  expect((await read(name, text)).values['A']).toBe(value);
  const warnings = await warningsOf(name, text);
  expect(warnings).toMatch(/^A: /);
  expect(warnings).toContain(advice);
  expect(warnings).not.toContain('hunter2');
});

test.each<[string, string, Partial<FileOptions>?]>([
  ['.envrc', "export A='$$ $(a) `b` B=1; $HOME'"],
  ['.envrc', 'export A="\\$\\$ \\$(a) \\`b\\` B=1; ~"'],
  ['.envrc', 'export A=pg://a:b@db/c # B=1'],
  ['.env', 'A=host=db user=app\nB=Server=db;User=app\nC=`text`\nD=pa$word\nE=-Xmx1g -DLEVEL=1\nF=a$(b\nG='],
  ['.env', `${vercel}A="$$ $(a) b\\nc"`],
  ['.env', 'A=$${B}', { templates: true }],
  ['.env', 'A=a$$b$${C}', { format: 'compose-env' }],
])('in %s, %j gets no warning', async (name, text, options = {}) => {
  expect(await warningsOf(name, text, options)).toBe('');
});

test.each([
  ['.env', `${vercel}A="{"cart":true}"`, 'add --format vercel'],
  ['.env', `${vercel}A="C:\\"`, 'add --format vercel'],
  ['.env', 'A="{"cart":true}"', 'add --format vercel'],
  ['.env', 'A="1" B="2"', 'each assignment on its own line'],
  ['.envrc', 'export A="$(pass show "a b")"', 'runs no code of a shell'],
  ['.envrc', 'export A=1\nsource_up', 'runs no code of a shell'],
])('the refusal of %s with %j names the next step', async (name, text, advice) => {
  await expect(read(name, text)).rejects.toThrow(advice);
});

test.each([
  '{"cart":true}',
  'a\\\\b\\t\\',
  '"quoted" # $HOME $$ \'',
  'one\r\ntwo\n',
  JSON.stringify({ key: 'one\ntwo"\\' }),
  JSON.stringify({ key: 'one\ntwo"\\' }, null, 2),
  '',
])('the format vercel reads %j as Vercel writes it', async (value) => {
  const text = `${vercel}A="${value.replaceAll('\n', '\\n').replaceAll('\r', '\\r')}"\n`;
  expect(await read('.env', text, { format: 'vercel' })).toEqual({ values: { A: value }, warnings: [] });
});

test('the format vercel warns of a line break that can have been a backslash', async () => {
  expect(await warningsOf('.env', 'A="C:\\data\\new"', { format: 'vercel' })).toContain('Check the value');
});

test('the format compose-env resolves and links only the references that Compose sees', async () => {
  const text = 'B=b\nA=$$B-$${B}-${B}';
  expect((await read('a', text, { format: 'compose-env', resolveReferences: true })).values['A']).toBe('$B-${B}-b');
  expect((await read('a', text, { format: 'compose-env', templates: true })).templates).toEqual({ A: '$B-$${B}-${B}' });
});

test('the comment of a variable is the block directly above it, without rulers and disabled assignments', async () => {
  const text = `${vercel}A=1\n# Section\n\nB=1\n#####\n## Größe of the\n#\tpool\nC="1\n# text"\nD=1\n# Old\n# E=hunter2\nE=1 # after\n`;
  expect((await read('.env', text)).comments).toEqual(new Map([['C', 'Größe of the pool']]));
});

test('a long comment is cut to what the cluster accepts', async () => {
  const comment = (await read('.env', `${`# a${'😀'.repeat(700)}\n`.repeat(9)}A=1`)).comments!.get('A')!;
  expect(comment).toBe(`a${'😀'.repeat(499)}…`);
});

const secretOf = (namespace: string, name: string, values: object, type = 'Opaque') => ({
  apiVersion: 'v1',
  kind: 'Secret',
  type,
  metadata: { name, namespace },
  stringData: values,
});
const listOf = (...items: readonly object[]): string => JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
const release = (version: number) =>
  secretOf('prod', `sh.helm.release.v1.api.v${version}`, { release: 'x' }, 'helm.sh/release.v1');
const [prod, dev] = [secretOf('prod', 'api', { KEY: 'p' }), secretOf('dev', 'api', { FAKE: 'd' })];

test('objects of two namespaces are merged with a warning, and --select chooses one', async () => {
  const text = listOf(prod, dev);
  expect((await read('a.json', text, { select: 'api' })).values).toEqual({ KEY: 'p', FAKE: 'd' });
  expect(await warningsOf('a.json', text, { select: 'api' })).toContain(
    'FAKE: the objects are in several namespaces. Add --select with one of them: prod/api, dev/api.',
  );
  for (const select of ['prod/api', 'prod/'])
    expect(await read('a.json', text, { select })).toEqual(expect.objectContaining({ values: { KEY: 'p' }, warnings: [] }));
  await expect(read('a.json', text, { select: 'stage/api' })).rejects.toThrow('one of these namespaces: prod/, dev/');
});

test('the refusal of a name in two namespaces names both', async () => {
  await expect(read('a.json', listOf(prod, secretOf('dev', 'api', { KEY: 'd' })))).rejects.toThrow('one of them: prod/, dev/');
});

test('the Secret of a Helm release gets a warning, and the selection of its namespace leaves it out', async () => {
  expect((await read('a.json', listOf(prod, release(1)))).values).toEqual({ KEY: 'p', release: 'x' });
  expect(await warningsOf('a.json', listOf(prod, release(1)))).toMatch(/^release: .* only for Helm.* prod\/ for all others/);
  const text = listOf(prod, release(1), release(2));
  await expect(read('a.json', text)).rejects.toThrow('prod/ for all others');
  expect((await read('a.json', text, { select: 'prod/' })).values).toEqual({ KEY: 'p' });
});
