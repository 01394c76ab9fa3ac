import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, expect, jest, test } from '@jest/globals';
import * as fc from 'fast-check';

import { type FileOptions, parseVariables } from '../../libs/shared/formats/src/variables-file.ts';
import { writeIn } from '../kit/folder.ts';
import type { Result } from '../kit/program.ts';
import { isFullRun } from '../support/full-run.ts';
import { cliOf } from './packed-build.ts';
import { UpgradedMember } from './upgraded-member.ts';

jest.setTimeout(300_000);

const build = 'level-5-5b21c1f';
const member = await UpgradedMember.start(build);
const { admin, client, folder } = member.kit;
const fileCount = isFullRun ? 3000 : 150;

/** Parts of values that a shell, Compose, Vercel or another store means in its own way. */
const parts = [
  'a',
  ' ',
  '$',
  '$$',
  '$HOST',
  '${HOST}',
  '$(a b)',
  '`a`',
  ' B=1',
  ';',
  '~',
  '\\',
  '\\\\',
  '\\n',
  '\\"',
  '"',
  "'",
  ' # a',
  '[SENSITIVE]',
  'op://a/b/c',
];
const value = fc.array(fc.constantFrom(...parts), { maxLength: 3 }).map((each) => each.join(''));
const assignment = fc.tuple(fc.constantFrom('', 'export ', '# a\n'), fc.constantFrom('', '"', '"', "'"), value);
const dotenv = fc
  .tuple(fc.constantFrom('', '# Created by Vercel CLI\n', '#!/bin/sh\n'), fc.array(assignment, { minLength: 1, maxLength: 3 }))
  .map(
    ([head, lines]) =>
      `${head}HOST=db\n${lines.map(([start, quote, text], at) => `${start}V${at}=${quote}${text}${quote}\n`).join('')}`,
  );
const object = fc.record({
  apiVersion: fc.constant('v1'),
  kind: fc.constant('Secret'),
  type: fc.constantFrom('Opaque', 'helm.sh/release.v1', 'kubernetes.io/service-account-token'),
  metadata: fc.record(
    { name: fc.constantFrom('api', 'db'), namespace: fc.constantFrom('prod', 'dev') },
    { requiredKeys: ['name'] },
  ),
  stringData: fc.dictionary(fc.constantFrom('A', 'B', 'C', 'D', 'E'), value, { minKeys: 1, maxKeys: 1 }),
});
const objects = fc
  .array(object, { minLength: 1, maxLength: 3 })
  .map((items) => JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
const flat = fc.dictionary(fc.constantFrom('A', 'B'), value, { minKeys: 1 }).map((each) => JSON.stringify(each));
const projectFiles = { '.env.example': 'A=', '.env.keys': 'DOTENV_PRIVATE_KEY=1', 'package.json': '{"name": "shop"}' };

const released = (...words: readonly string[]): Promise<Result> => admin.start([...cliOf(build), ...words]).result();

async function valuesBelow(prefix: string): Promise<Record<string, object>> {
  const found: Record<string, object> = {};
  for await (const { name, variables } of client.environments.list({ prefix, view: 'full' }))
    found[name.slice(prefix.length)] = variables.map((each) => [each.name, each.value, each.template?.text, each.comment]);
  return found;
}

const kinds: readonly [string, string, fc.Arbitrary<string>, readonly string[], Partial<FileOptions>][] = [
  ['dotenv', 'env', dotenv, [], {}],
  ['resolved', 'env', dotenv, ['--resolve-references'], { resolveReferences: true }],
  ['templates', 'env', dotenv, ['--templates'], { templates: true }],
  ['json', 'json', fc.oneof(flat, objects), [], {}],
];
/** The results of 0.5.0 for some of the files that this version refuses. */
const refusals: Result[] = [];

const importOf = (kind: string, flags: readonly string[], prefix: string): string[] => [
  'import',
  join(folder, kind),
  `${kind}/${prefix}/`,
  '--create',
  '--secret',
  ...flags,
];

beforeAll(async () => {
  for (const [kind, ending, files, flags, options] of kinds) {
    const path = join(folder, kind);
    mkdirSync(path);
    const refused: string[] = [];
    for (const [at, text] of fc.sample(files, { seed: 1, numRuns: fileCount }).entries()) {
      const reading = parseVariables(`a.${ending}`, Buffer.from(text), { format: null, resolveReferences: false, ...options });
      await reading.then(
        () => writeFileSync(join(path, `${at}.${ending}`), text),
        () => refused.push(text),
      );
    }
    for (const [name, text] of Object.entries(projectFiles)) writeFileSync(join(path, name), text);
    (await released(...importOf(kind, flags, 'old'))).expecting(0, 'the import by 0.5.0');
    // Each file needs a process of 0.5.0.
    for (const text of refused.slice(0, isFullRun ? 60 : 2))
      refusals.push(await released('import', writeIn(folder, `refused.${ending}`, text), 'refused', '--create', ...flags));
  }
  await member.restart('present');
});

test.each(kinds)(
  'generated files (%s) get the values that 0.5.0 has stored, and can be imported again',
  async (kind, _ending, _files, flags) => {
    const expected = await valuesBelow(`${kind}/old/`);
    expect(Object.keys(expected).length).toBeGreaterThan(fileCount / 2);
    for (const prefix of ['new', 'old']) {
      await admin.run([...importOf(kind, flags, prefix), '--keep-text']);
      expect(await valuesBelow(`${kind}/${prefix}/`)).toEqual(expected);
    }
  },
);

test('this version refuses only files that 0.5.0 has refused too', () => {
  expect(refusals).not.toEqual([]);
  for (const { exitCode, stderr } of refusals) expect([exitCode > 0, stderr]).toEqual([true, expect.stringContaining(', line ')]);
});

test('a secret template that looks like an address in another store can be imported again, but replaces no other template', async () => {
  const line = 'import - address --create --secret --templates';
  const stdin = 'HOST=db\nKEY=op://a/${HOST}/c\nURL=pg://${HOST}';
  await admin.run(line, { stdin });
  await admin.run(line, { stdin });
  expect((await admin.attempt(line, { stdin: 'HOST=db\nURL=op://a/${HOST}/c' })).stderr).toContain(
    'a placeholder would replace URL',
  );
});

test('an import keeps a secret that a file has only as a placeholder', async () => {
  await client.environments.create('kept', { variables: { KEY: { value: 'real', secret: true }, OLD: '1' } });
  const line = 'import - kept --replace';
  const stdin = 'KEY=[SENSITIVE]\nPORT=1';
  expect((await admin.attempt(line, { stdin })).stderr).toContain('a placeholder would replace KEY');
  await admin.run(`${line} --skip-empty`, { stdin });
  expect((await client.environments.get('kept', { view: 'full' })).environment.variables).toMatchObject([
    { name: 'KEY', value: 'real', secret: true },
    { name: 'PORT' },
  ]);
});
