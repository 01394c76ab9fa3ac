import { FormatError, type ImportFormat, parseVariables } from '@env-cli/formats';
import { expect } from '@jest/globals';
import * as fc from 'fast-check';

import { parseDotenv, quotedDotenvAssignment } from '../../../libs/shared/formats/src/dotenv.ts';
import { parseEnvironmentLine } from '../../../apps/cli/src/formats/environment-line.ts';
import { LineError } from '../../../libs/shared/formats/src/line-error.ts';
import { findUnresolved, resolveReferences } from '../../../libs/shared/formats/src/references.ts';
import { linesOf } from '../../../apps/cli/src/formats/text-lines.ts';
import { fuzz, mutated } from '../../support/fuzz.ts';

/** Stands for a secret. It starts with a digit, so it is never a valid name. */
const secret = '9+hunter2';

const textOf = (...parts: readonly string[]): fc.Arbitrary<string> =>
  fc.array(fc.constantFrom(...parts), { maxLength: 24, size: 'max' }).map((chosen) => chosen.join(''));

const lines = textOf(
  'A=',
  '\nB=',
  '\nC = ',
  'export ',
  '\n',
  '\r',
  '\r\n',
  ' ',
  '\t',
  '\f',
  '\u2028',
  '\uFEFF',
  '__proto__',
  'A',
  'ü',
  '🌍',
  secret,
  '"',
  "'",
  '`',
  '\\',
  '\\\n',
  '\\u',
  '00fc',
  'd83c',
  '#',
  ' #',
  ';',
  '!',
  '=',
  ':',
  '$',
  '${',
  '${A:-',
  '}',
  "'\\''",
);
const bytesOf = (texts: fc.Arbitrary<string>): fc.Arbitrary<Uint8Array> => {
  const valid = texts.map((text) => Buffer.from(text));
  return fc.oneof({ arbitrary: valid, weight: 3 }, mutated(valid));
};

for (const format of ['dotenv', 'properties', 'systemd', 'env-file', 'compose-env', 'vercel'] satisfies ImportFormat[]) {
  fuzz(
    `any ${format} file gives valid variables, or a refusal with one of its lines and without a value`,
    fc.tuple(bytesOf(lines.map((text) => `A=${text}`)), fc.boolean()),
    async ([bytes, resolved]) => {
      const result = await parseVariables('a', bytes, { format, resolveReferences: resolved }).catch((error: unknown) => {
        if (error instanceof FormatError) return error;
        throw error;
      });
      if (result instanceof FormatError) {
        const lineCount = Buffer.from(bytes)
          .toString('latin1')
          .split(/\r\n|\r|\n/).length;
        expect(Number(/^a, line (\d+): /.exec(result.message)![1])).toBeLessThanOrEqual(lineCount);
        expect(result.message).not.toContain(secret);
        return;
      }
      for (const [name, value] of Object.entries(result.values)) {
        expect(name).toMatch(/^[A-Za-z_][\w.-]*$/);
        expect(value).not.toMatch(/\p{Surrogate}/u);
      }
      expect(JSON.stringify(result.warnings)).not.toContain(secret);
    },
  );
}

fuzz('a quoted dotenv value is read back, and contains no reference', fc.array(lines, { maxLength: 3 }), (values) => {
  const variables = parseDotenv(values.map((value, index) => quotedDotenvAssignment(`V${index}`, value)).join(''));
  expect(resolveReferences(variables).map(({ value }) => value)).toEqual(values);
  expect(findUnresolved(variables)).toEqual([]);
});

/** A value with references, and its result if SET is `s`, EMPTY is empty and NONE is not set. */
const { parts } = fc.letrec<{ parts: readonly [string, string]; part: readonly [string, string] }>((tie) => ({
  parts: fc
    .array(tie('part'), { maxLength: 3 })
    .map((all) => [all.map(([text]) => text).join(''), all.map(([, value]) => value).join('')]),
  part: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom<readonly [string, string]>(
      ['x', 'x'],
      ['{}', '{}'],
      ['$1', '$1'],
      ['${SET}', 's'],
      ['$SET/', 's/'],
      ['$NONE/', '$NONE/'],
    ),
    fc
      .tuple(fc.constantFrom('SET:-', 'SET-', 'EMPTY-', 'EMPTY:-', 'NONE-', 'NONE:-'), tie('parts'))
      .map(([head, [text, value]]) => {
        const result = head.startsWith('SET') ? 's' : head === 'EMPTY-' ? '' : value;
        return [`\${${head}${text}}`, result] as const;
      }),
  ),
}));

fuzz('nested references and defaults give the value that their structure describes', parts, ([text, value]) => {
  expect(resolveReferences(parseDotenv(`SET=s\nEMPTY=\nA=${text}`))[2]!.value).toBe(value);
});

const name = fc.constantFrom('A', 'B', '__proto__', 'value', 'name', '":');
const variable = fc.oneof(
  lines,
  fc.jsonValue({ maxDepth: 1 }),
  fc.record({ name, value: lines, secret: fc.boolean() }, { requiredKeys: [] }),
);
const environment = fc.record({ name, variables: fc.oneof(fc.dictionary(name, variable), fc.array(variable, { maxLength: 2 })) });
const jsonLines = fc.array(environment, { maxLength: 3 }).map((all) => all.map((each) => JSON.stringify(each)).join('\r\n'));

async function readLines(bytes: Uint8Array, chunkBytes: number): Promise<readonly unknown[]> {
  const results: unknown[] = [];
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
  }
  try {
    for await (const some of linesOf(chunks())) for (const { text, line } of some) results.push(parseEnvironmentLine(text, line));
  } catch (error) {
    if (!(error instanceof LineError)) throw error;
    results.push(`${error.line}: ${error.message}`);
  }
  return results;
}

fuzz(
  'JSON Lines give the same environments or the same refusal, however a pipe divides them',
  fc.tuple(
    fc.oneof(
      bytesOf(jsonLines),
      jsonLines.map((text) => Buffer.from(`\uFEFF${text}`, 'utf16le')),
    ),
    fc.integer({ min: 1, max: 40 }),
  ),
  async ([bytes, chunkBytes]) => {
    expect(await readLines(bytes, chunkBytes)).toEqual(await readLines(bytes, bytes.length));
  },
);

fuzz('any JSON value is kept by --nested json', fc.array(fc.jsonValue()), async (value) => {
  const bytes = Buffer.from(JSON.stringify({ A: value }, null, 1));
  const { values } = await parseVariables('a', bytes, { format: 'json', resolveReferences: false, nested: 'json' });
  expect(values).toEqual({ A: JSON.stringify(value) });
});

const exportTexts = fc.constantFrom(
  `apiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: Secret, data: {A: YQ==}, stringData: {B: b}}`,
  'x: &x {A: 1}\nservices:\n a:\n  environment:\n   <<: [*x]\n   B: $$b',
  '[{"key": "a/b", "flags": 0, "value": "YQ=="}, {"key": "a/", "flags": 0, "value": ""}]',
  String.raw`{"SecretValues": [{"ARN": "a", "Name": "a/b", "SecretString": "{\"A\": 1}"}], "Errors": []}`,
);

fuzz(
  'a damaged export gives variables or a refusal with a line',
  mutated(exportTexts.map((text) => Buffer.from(text))),
  async (bytes) => {
    for (const format of ['json', 'yaml'] as const) {
      const outcome = await parseVariables('a', bytes, { format, resolveReferences: false }).then(
        () => 'read',
        (error: unknown) => (error as Error).message,
      );
      expect(outcome).toMatch(/^read$|^a, line \d+: /);
    }
  },
);
