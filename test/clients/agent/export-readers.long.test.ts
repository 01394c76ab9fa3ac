import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { dotenvValueProblem } from '@env-cli/support';
import { afterAll, expect, jest, test } from '@jest/globals';

import { misreadersOf } from '../../../libs/shared/formats/src/dotenv-export.ts';
import { formatExport, type ExportFormat } from '../../../libs/shared/formats/src/export-format.ts';
import { describeWhere } from '../../support/capability.ts';
import { javaProperties, nextJs, node, npmDotenv, pythonDotenv, sh, systemd, vite, type Reader } from './export-readers.ts';

jest.setTimeout(180_000);
const folder = mkdtempSync(join(tmpdir(), 'env-cli-readers-'));
afterAll(() => rmSync(folder, { recursive: true }));

const characters = ["'", '"', '\\', '$', '`', '#', '\n', '\r', ' ', 'n'];
const pairs = characters.flatMap((first) => characters.map((second) => first + second));
const values: readonly string[] = [
  ...characters,
  ...pairs,
  ...pairs.map((pair) => `'${pair}`),
  ...pairs.map((pair) => `${pair}\\`),
  ...pairs.map((pair) => `it's ${pair} x`),
  ...['%', '&', ',', '.', '/', ':', ';', ')', '(', '{', '[', '5', '-', '!', '?', '@', '*'].map((next) => `it's $${next}`),
  '',
  "it's$5",
  '{"name":"O\'Hara"}',
  "It's $5 a month.\nAsk us.",
  'abc\\',
  '\\\\files\\shop',
  'C:\\Program Files\\',
  '${HOME}',
  'otter$river9',
  'otter\\$lake4',
  '$2b$10$7abc',
  'a ${B:-c}',
  '=a',
  ':a',
  '!a',
  ';a',
  '\ta\t',
  '\fa',
  '\u0001\u001B\u007F',
  'Grüße 😀',
  '\uFEFFa',
  '\u00A0a\u0085',
  '\\u0041',
];

/** Returns the values that a reader does not get unchanged. A quote that stays open ends in the next variable. */
async function misreadBy(reader: Reader, format: ExportFormat, name = 'A', given = values): Promise<readonly string[]> {
  const next = [
    { name: 'Y', value: '#' },
    { name: 'Z', value: "#'" },
  ];
  const paths: string[] = [];
  for (const value of given) {
    paths.push(join(folder, String(paths.length)));
    writeFileSync(paths.at(-1)!, await formatExport([{ name, value }, ...next], format));
  }
  const results = reader.read(paths, [name, 'Y', 'Z']);
  return given.filter((value, index) => [{ name, value }, ...next].some((each) => results[index]![each.name] !== each.value));
}

const readers: readonly (readonly [string, Reader])[] = [
  ['Next.js', nextJs],
  ['Vite', vite],
  ['Node.js', node],
  ['dotenv of npm', npmDotenv],
  ['python-dotenv', pythonDotenv],
  ['sh', sh],
  ['systemd', systemd],
];

for (const [name, reader] of readers) {
  describeWhere(name, reader.missing, () => {
    test(`a dotenv export warns about exactly the values that ${name} misreads`, async () => {
      const given = [...values, 'a\uFFFE'].filter((value) => dotenvValueProblem(value) === null);
      const warned = given.filter((value) => misreadersOf('A', value).some((each) => each === name));
      expect(await misreadBy(reader, 'dotenv', 'A', given)).toEqual(warned);
    });
  });
}

describeWhere('the format systemd', systemd.missing, () => {
  test('systemd and sh read every value of the format systemd unchanged', async () => {
    expect([await misreadBy(systemd, 'systemd'), await misreadBy(sh, 'systemd')]).toEqual([[], []]);
  });

  test('systemd ignores a name with a dot, so dotenv warns and the format systemd refuses it', async () => {
    expect([await misreadBy(systemd, 'dotenv', 'a.b', ['1']), misreadersOf('a.b', '1')]).toEqual([['1'], ['sh', 'systemd']]);
    await expect(formatExport([{ name: 'a.b', value: '1' }], 'systemd')).rejects.toThrow('a.b cannot be written');
  });
});

describeWhere('the format properties', javaProperties.missing, () => {
  test('java.util.Properties reads every value of the format properties unchanged', async () => {
    expect(await misreadBy(javaProperties, 'properties', 'db.pool-size', [...values, 'a\0b'])).toEqual([]);
  });
});
