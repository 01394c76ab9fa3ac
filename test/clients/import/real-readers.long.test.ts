import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { LineError } from '../../../libs/shared/formats/src/line-error.ts';
import { parseProperties } from '../../../libs/shared/formats/src/properties.ts';
import { parseSystemd } from '../../../libs/shared/formats/src/systemd.ts';
import type { FileVariable } from '../../../libs/shared/formats/src/variable-limits.ts';
import { parseVariables } from '../../../libs/shared/formats/src/variables-file.ts';
import { javaProperties, systemd } from '../agent/export-readers.ts';
import { describeWhere } from '../../support/capability.ts';

const folder = mkdtempSync(join(tmpdir(), 'env-cli-readers-'));
afterAll(() => rmSync(folder, { recursive: true }));

const names = ['A', 'B', 'C'];
const common = ['x', 'n', ' ', '\t', '\\', '\\\\', '\\\n', '\\\r\n', '"', "'", '""', '#', '=', '$', '`'];

/** Returns generated files that the parser accepts, with its values. */
function accepted(
  parse: (text: string) => readonly FileVariable[],
  { separators, parts, between }: Readonly<Record<'separators' | 'parts' | 'between', readonly string[]>>,
): readonly { readonly text: string; readonly values: Readonly<Record<string, string>> }[] {
  const entry = fc.tuple(
    fc.constantFrom('', ' ', ...between),
    fc.constantFrom(...separators),
    fc.array(fc.constantFrom(...common, ...parts), { maxLength: 6 }),
    fc.constantFrom('\n', '\r\n', '\r', '\n\n'),
  );
  const files = fc.tuple(fc.array(entry, { minLength: 1, maxLength: 3 }), fc.boolean()).map(([entries, isCut]) => {
    const text = entries
      .map(([before, separator, value, end], at) => before + names[at]! + separator + value.join('') + end)
      .join('');
    return isCut ? text.slice(0, -1) : text;
  });
  return fc.sample(files, { seed: 1, numRuns: 2000 }).flatMap((text) => {
    try {
      return [{ text, values: Object.fromEntries(parse(text).map(({ name, value }) => [name, value])) }];
    } catch (error) {
      if (error instanceof LineError) return [];
      throw error;
    }
  });
}

function saved(texts: readonly { readonly text: string }[]): readonly string[] {
  return texts.map(({ text }, index) => {
    const path = join(folder, String(index));
    writeFileSync(path, text);
    return path;
  });
}

describeWhere('Java', javaProperties.missing, () => {
  test('generated properties files have the same values as in java.util.Properties', () => {
    const files = accepted(parseProperties, {
      separators: ['=', ':', ' ', ' = ', '\f:\t', '\\\n  =', ''],
      parts: [':', '!', '\f', 't', '\\u00e9', '\\ud83c\\udf0d', '\\u00\\\n 41', '\\\r'],
      between: ['# a\\\n', '! b\n', '\\\n', '\\\n#', '\\'],
    });
    expect(files.length).toBeGreaterThan(1000);
    const read = javaProperties.read(saved(files), names);
    // The reader returns ? for a missing name.
    for (const [index, { text, values }] of files.entries())
      expect({ text, ...Object.fromEntries(names.map((name) => [name, values[name] ?? '?'])) }).toEqual({ text, ...read[index] });
  });
});

describeWhere('systemd', systemd.missing, () => {
  test('generated environment files have the same values as in systemd', () => {
    const files = accepted(parseSystemd, {
      separators: ['=', ' = ', '=\t'],
      parts: [';', 'ü', '"a\nb"', '"\\\n"', '"\\$\\x"', "'\\\n'"],
      between: ['# a\n', '; b\n'],
    });
    expect(files.length).toBeGreaterThan(500);
    const read = systemd.read(saved(files), names);
    for (const [index, { text, values }] of files.entries()) expect({ text, ...values }).toEqual({ text, ...read[index] });
  });
});

describeWhere('bash', spawnSync('bash', ['-c', ':']).status === 0 ? null : 'bash is not installed', () => {
  test('a generated line of an .envrc has the same value as in bash, or gets a warning', async () => {
    const parts = [
      'x',
      '/',
      ':',
      '=',
      ' ',
      ' B=1',
      ';',
      '~',
      '$',
      '$$',
      '$HOME',
      '${HOME}',
      '$1',
      '$(echo a)',
      '$((1))',
      '`echo a`',
      '\\',
      '\\$',
      '\\`',
      '"',
      "'",
      '#',
      ' # a',
      '*',
      '{a,b}',
    ];
    const line = fc.tuple(fc.constantFrom('', '"', "'"), fc.array(fc.constantFrom(...parts), { maxLength: 3 }));
    const silent: { readonly text: string; readonly value: string }[] = [];
    for (const [quote, value] of fc.sample(line, { seed: 1, numRuns: 3000 })) {
      const text = `export A=${quote}${value.join('')}${quote}\n`;
      const read = await parseVariables('.envrc', Buffer.from(text), { format: null, resolveReferences: false }).catch(
        () => null,
      );
      if (read?.warnings.length === 0) silent.push({ text, value: read.values['A']! });
    }
    expect(silent.length).toBeGreaterThan(1000);
    const script = 'for file; do (. "$file"; printf "%s\\0" "$A"); done';
    const values = spawnSync('bash', ['-c', script, 'bash', ...saved(silent)], {
      cwd: folder,
      encoding: 'utf8',
      env: { HOME: '/home/a' },
    }).stdout.split('\0');
    expect(silent.filter(({ value }, at) => value !== values[at])).toEqual([]);
  });
});
