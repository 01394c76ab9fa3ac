import { spawnSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { defaultLimits } from '@env-cli/environments';
import { afterAll, expect, test } from '@jest/globals';

import { variablesMax } from '../../../libs/shared/formats/src/variable-limits.ts';
import { parseVariables, type ImportFormat } from '../../../libs/shared/formats/src/variables-file.ts';
import { parseManifests } from '../../../apps/cli/src/programs/manifests/parse-manifests.ts';

const folder = mkdtempSync(join(tmpdir(), 'env-cli-limits-'));
afterAll(() => rmSync(folder, { recursive: true }));

const linesOf = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => line(index)).join('\n');

/** The content of each file. A number is the size of a file of zero bytes, which needs no disk space. */
const files: Readonly<Record<string, () => string | number>> = {
  huge: () => 600 * 2 ** 20,
  'keys.yaml': () => linesOf(40_000, (index) => `K${index}: v`),
  'list.yaml': () => '- a\n'.repeat(2_000_000),
  'block.yaml': () => `A: |\n${' a\n'.repeat(5_000_000)}`,
  'many.env': () => linesOf(200_000, (index) => `K${index}=v`),
  'many.json': () => `[${'[],'.repeat(5_000_000)}[]]`,
  'escapes.env': () => `A="${'\\n'.repeat(8_000_000)}"`,
  'references.env': () => `K0=0123456789\n${linesOf(11, (index) => `K${index + 1}=${`\${K${index}}`.repeat(10)}`)}`,
};

test.each([
  ['import keys.yaml a', 'keys.yaml, line 4097: there are more than 4,096 variables'],
  ['import list.yaml a', 'the document has more than 250,000 YAML tokens'],
  ['import block.yaml a', 'block.yaml, line 2: the variables have more than 4 MiB'],
  ['import many.env a', 'many.env, line 4097: there are more than 4,096 variables'],
  ['import many.json a', 'more than 100,000 JSON values'],
  ['import escapes.env a', 'line 1: the variables have more than 4 MiB'],
  ['import escapes.env a --format vercel', 'line 1: the value has more than 256 KiB'],
  ['import references.env a --resolve-references', 'line 7: the variables have more than 4 MiB'],
  ['import huge a', 'huge has more than 16 MiB, the limit for a file of variables'],
  ['set a A=@huge', 'huge has more than 4 MiB, the limit for a request. A value has at most 256 KiB'],
  ['set a A=-', 'standard input has more than 4 MiB'],
  ['seal a A --public-key huge', 'huge has more than 4 MiB, the limit for a key'],
  ['apply -f -', 'standard input has more than 64 MiB, the limit for a file of manifests'],
])('env-cli %s is refused with its limit, in a heap of 96 MiB and without a cluster', (line, problem) => {
  const args = line.split(' ');
  for (const [name, contentOf] of Object.entries(files).filter(([each]) =>
    args.some((word) => word.replace('A=@', '') === each),
  )) {
    const content = contentOf();
    writeFileSync(join(folder, name), typeof content === 'string' ? content : '');
    if (typeof content === 'number') truncateSync(join(folder, name), content);
  }
  const endless = openSync('/dev/zero', 'r');
  const { status, stderr } = spawnSync(
    process.execPath,
    ['--max-old-space-size=96', resolve('apps/cli/bin/env-cli.js'), ...args],
    {
      cwd: folder,
      env: { ENV_CLI_ENDPOINT: '127.0.0.1:1' },
      stdio: [endless, 'pipe', 'pipe'],
      encoding: 'utf8',
      // A synchronous call hides a hang from the timeout of the test.
      timeout: 25_000,
    },
  );
  closeSync(endless);
  expect({ status, lines: stderr.trimEnd().split('\n') }).toEqual({ status: 1, lines: [expect.stringContaining(problem)] });
});

test('the command line has the same limit of variables as a cluster', () => {
  expect(variablesMax).toBe(defaultLimits.variablesMax);
});

const value = 'x'.repeat(500);

test.each<[ImportFormat, (count: number) => string]>([
  ['dotenv', (count) => linesOf(count, (index) => `K${index}="${value}" # a comment`)],
  ['env-file', (count) => linesOf(count, (index) => `K${index}=${value}`)],
  ['systemd', (count) => linesOf(count, (index) => `K${index}=${value}`)],
  ['properties', (count) => linesOf(count, (index) => `K${index}: ${value}`)],
  ['yaml', (count) => linesOf(count, (index) => `# a comment\nK${index}: ${value}`)],
  ['json', (count) => `{${linesOf(count, (index) => `"K${index}": "${value}",`).slice(0, -1)}}`],
])('a %s file can have the largest environment, but not one more variable', async (format, textOf) => {
  const read = (count: number) => parseVariables('a', Buffer.from(textOf(count)), { format, resolveReferences: false });
  expect(Object.keys((await read(variablesMax)).values)).toHaveLength(variablesMax);
  await expect(read(variablesMax + 1)).rejects.toThrow('more than 4,096 variables');
});

const manifestOf = (count: number): string =>
  `apiVersion: env-cli.io/v1\nkind: Environment\nspec:\n name: a\n variables:\n${linesOf(count, (index) => `  - name: K${index}`)}`;

test('a manifest can have 4,096 variables, but not one more', () => {
  expect(parseManifests('a', manifestOf(variablesMax))).toHaveLength(1);
  expect(() => parseManifests('a', manifestOf(variablesMax + 1))).toThrow('more than 4,096 variables');
});

test.each<[string, ImportFormat, string, string]>([
  ['nested defaults', 'dotenv', `A=${'${B:-'.repeat(50_000)}${'}'.repeat(50_000)}`, 'more than 16 nested defaults'],
  ['open braces', 'dotenv', `A=${'${'.repeat(300_000)}\${B}`, 'no earlier line sets'],
  ['nested JSON', 'json', '['.repeat(100_000), 'more than 64 brackets'],
  ['nested YAML in brackets', 'yaml', '['.repeat(100_000), 'more than 64 brackets'],
  ['nested YAML lists', 'yaml', `a:\n${'- '.repeat(20_000)}a\nb: 1`, 'nested too deeply'],
])('a file with very many %s is refused without an overflow of the stack', async (_what, format, text, problem) => {
  await expect(parseVariables('a', Buffer.from(text), { format, resolveReferences: true })).rejects.toThrow(problem);
});
