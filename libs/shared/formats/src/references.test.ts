import { expect, test } from '@jest/globals';

import { parseDotenv } from './dotenv.ts';
import { resolveReferences, findUnresolved } from './references.ts';

const above = 'HOST=db.example\nEMPTY=\n';

test.each([
  ['${HOST}', 'A=postgres://${HOST}/shop', 'postgres://db.example/shop'],
  ['two references', 'A=${HOST}:${HOST}', 'db.example:db.example'],
  ['$HOST', 'A=$HOST:1', 'db.example:1'],
  ['a reference in double quotes', 'A="${HOST} x"', 'db.example x'],
  ['a default that is not needed', 'A=${HOST:-x}', 'db.example'],
  ['a default for a variable that is not set', 'A=${NONE:-x y}', 'x y'],
  ['a default for an empty variable', 'A=${EMPTY:-x}', 'x'],
  ['a default that an empty variable does not need', 'A=${EMPTY-x}', ''],
  ['a default with a reference', 'A=${NONE:-${HOST}:1}', 'db.example:1'],
  ['a reference in single quotes, which is not replaced', "A='${HOST}'", '${HOST}'],
  ['an escaped dollar sign, which is not replaced', String.raw`A="\${HOST}"`, '${HOST}'],
  ['a $word that no line sets, which is not replaced', 'A=pa$word$1$', 'pa$word$1$'],
])('--resolve-references replaces %s', (_what, line, value) => {
  expect(resolveReferences(parseDotenv(above + line)).at(-1)).toMatchObject({ name: 'A', value, line: 3 });
});

test.each([
  ['a variable that is not set', 'A=${NONE}', 'A refers to a variable that no earlier line sets'],
  ['a variable that a later line sets', 'A=${B}\nB=1', 'A refers to a variable that no earlier line sets'],
  ['an operator that only shells support', 'A=${HOST%.*}', 'A contains a ${…} that is neither'],
])('--resolve-references rejects %s with the line number, but without the value', (_what, text, problem) => {
  expect(() => resolveReferences(parseDotenv(above + text))).toThrow(
    expect.objectContaining({ line: 3, message: expect.stringContaining(problem) }),
  );
});

test('references that other programs would replace are found', () => {
  const text = `${above}A=\${NONE}\nB=$HOST\nC=pa$word\nD='\${HOST}'\nE="\\\${HOST}"\nF=\${x`;
  expect(findUnresolved(parseDotenv(text)).map(({ name, line }) => [name, line])).toEqual([
    ['A', 3],
    ['B', 4],
  ]);
});
