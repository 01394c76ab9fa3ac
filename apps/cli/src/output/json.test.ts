import { expect, test } from '@jest/globals';
import { parse } from 'yaml';

import { formatYaml } from './data-output.ts';
import { printMessage, type Io } from './io.ts';
import { formatJson, formatJsonLine } from './json.ts';
import { PagedData } from './paged-data.ts';

const hidden = '\u007F\u0085\u009B\u00AD\u061C\u200B\u200E\u2028\u2029\u202E\u2066\uFEFF\u{E0041}';
const data = { items: Array.from(hidden, (character) => ({ [`k${character}`]: `a${character}b\nc` })) };

async function paged(form: string): Promise<string> {
  const pages = PagedData.of(form, 'items', 'line-per-field')!;
  return (await pages.formatPage({}, data.items)) + (await pages.formatEnd());
}

test.each<[string, () => string | Promise<string>, (text: string) => unknown]>([
  ['JSON', () => formatJson(data), JSON.parse],
  ['JSON Lines', () => formatJsonLine(data), JSON.parse],
  ['JSON in pages', () => paged('json'), JSON.parse],
  ['YAML', () => formatYaml(data), parse],
  ['YAML in pages', () => paged('yaml'), parse],
])('%s escapes characters that control a terminal or hide text, and keeps the values', async (_form, format, read) => {
  const text = await format();
  expect(text).toMatch(/^[\n -~]*$/);
  expect(read(text)).toEqual(data);
});

test('letters and emoji with joiners are not escaped', async () => {
  const text = 'ü 日本 👩\u200D💻';
  expect([formatJsonLine(text), await formatYaml(text)]).toEqual([`"${text}"\n`, `${text}\n`]);
});

test('a message is not wrapped on a terminal that reports 0 columns', async () => {
  const written: unknown[] = [];
  const write = (text: unknown, done: () => void): boolean => {
    written.push(text);
    done();
    return true;
  };
  await printMessage({ stderr: { isTTY: true, columns: 0, write } } as unknown as Io, 'Nothing was changed.');
  expect(written).toEqual(['Nothing was changed.\n']);
});
