import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { agentOptionsOf } from './agent-options.ts';
import { contentOf } from './file-content.ts';

const folder = useFolder();
const source = join(folder, 'in');

const values = new Map([
  ['a', [{ name: 'A', value: '$& ${A}' }]],
  [
    'b/c',
    [
      { name: 'PATH', value: '/' },
      { name: 'LONG', value: 'x'.repeat(2 ** 18) },
      { name: 'B', value: 'b' },
    ],
  ],
]);

async function fill(content: string | Buffer, option = `a=${source}:out`): Promise<string | Uint8Array> {
  writeFileSync(source, content);
  const { files } = agentOptionsOf(['a', 'b/'], { template: [option], password: false });
  return (await contentOf(files[0]!, values, { refuseCodeVariables: true })).text;
}

test.each(['utf8', 'utf16le'] as const)(
  'a template in %s keeps its line ends and other dollars, and values are not parsed',
  async (encoding) => {
    const text = '\uFEFFü $host $$ $${A}\r\n\r\n${A}\n${A|url} ${b/c:B}';
    expect(await fill(Buffer.from(text, encoding))).toBe('ü $host $$ ${A}\r\n\r\n$& ${A}\n%24%26%20%24%7BA%7D b');
  },
);

test.each([
  ['line 2: invalid reference', '\r\n${A:-1}'],
  ['does not follow c', '${c:A}'],
  ['refers to no variable', '{{ .Data.A }}'],
  ['a has no variable B', '${B}'],
  ['b/c sets PATH', '${b/c:PATH}'],
  ['exceed 16 MiB', '${b/c:LONG}'.repeat(65)],
])('the agent refuses a template with the message "%s"', async (message, text) => {
  await expect(fill(text)).rejects.toThrow(message);
});

test('the agent neither overwrites a template nor guesses its environment', async () => {
  await expect(fill('${A}', `a=${source}:${source}`)).rejects.toThrow('named twice');
  await expect(fill('${A}', `${source}:out`)).rejects.toThrow('A needs an environment');
});

async function fillWithLines(text: string): Promise<string | Uint8Array> {
  writeFileSync(source, text);
  const { files } = agentOptionsOf(['a'], { template: [`${source}:out`] });
  const variables = Object.entries({ A: 'one\ntwo', B: 'b' }).map(([name, value]) => ({ name, value }));
  return (await contentOf(files[0]!, new Map([['a', variables]]), {})).text;
}

test.each(['level = ${A}', 'level = ${B}${A}', '  ${A}'])('a value cannot add a line to the template %j', async (text) => {
  await expect(fillWithLines(text)).rejects.toThrow('the value of A has a line break');
});

test.each([
  ['key = "${A|lines}"', 'key = "one\ntwo"'],
  ['level = ${A|url}', 'level = one%0Atwo'],
  ['${A}\n${A}\r\n${A}', 'one\ntwo\none\ntwo\r\none\ntwo'],
])('the template %j accepts a value with several lines', async (text, result) => {
  expect(await fillWithLines(text)).toBe(result);
});
