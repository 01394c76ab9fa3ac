import { describe, expect, jest, test } from '@jest/globals';

import { parseJson } from './json-file.ts';
import type { OptionWords } from './option-words.ts';
import { parseVariables, type ImportFormat } from './variables-file.ts';

async function read(bytes: Uint8Array | string, format: ImportFormat): Promise<Readonly<Record<string, string>>> {
  return (await parseVariables('a.file', Buffer.from(bytes), { format, resolveReferences: false })).values;
}

function utf16(text: string, { bigEndian = false, mark = true } = {}): Buffer {
  const bytes = Buffer.from((mark ? '\uFEFF' : '') + text, 'utf16le');
  return bigEndian ? bytes.swap16() : bytes;
}

const contents = {
  dotenv: 'CITY=Zürich\nPORT=5432\n',
  json: '{\n  "CITY": "Zürich",\n  "PORT": 5432\n}\n',
  yaml: 'CITY: Zürich\nPORT: 5432\n',
};

describe.each(['dotenv', 'json', 'yaml'] as const)('a %s file', (format) => {
  const text = contents[format];

  test.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${text}`)],
    ['UTF-16, as Windows PowerShell 5 writes it', utf16(text.replaceAll('\n', '\r\n'))],
    ['UTF-16 with the other byte order', utf16(text, { bigEndian: true })],
    ['lines that end with CR', Buffer.from(text.replaceAll('\n', '\r'))],
  ])('the variables of a file are read from %s', async (_what, bytes) => {
    expect(await read(bytes, format)).toEqual({ CITY: 'Zürich', PORT: '5432' });
  });

  test('a file in Windows-1252 is rejected with the line of the first invalid character', async () => {
    const line = format === 'json' ? 2 : 1;
    await expect(read(Buffer.from(text, 'latin1'), format)).rejects.toThrow(
      `a.file, line ${line}: the text is not UTF-8, or UTF-16 with a byte order mark. Save the file as UTF-8.`,
    );
  });

  test('a file in UTF-16 is rejected if it has no byte order mark, or an invalid character', async () => {
    await expect(read(utf16(text, { mark: false }), format)).rejects.toThrow('UTF-16 with a byte order mark. Save the file');
    await expect(read(utf16('A=1', { mark: false }), format)).rejects.toThrow('UTF-16 without a byte order mark');
    await expect(read(utf16(text.replace('5432', '\uD800')), format)).rejects.toThrow(
      `line ${format === 'json' ? 3 : 2}: the text is not`,
    );
  });

  test('a file with appended UTF-16 is rejected with the line where the UTF-16 text starts', async () => {
    const mixed = Buffer.concat([Buffer.from(text), utf16('X=1\r\n', { mark: false })]);
    await expect(read(mixed, format)).rejects.toThrow(`a.file, line ${text.split('\n').length}: the text contains a zero byte`);
  });
});

test.each<[string, ImportFormat, string, string]>([
  ['a duplicate name in JSON', 'json', '{\n "A": "}",\n "B": {"A": 1},\n "\\u0041" : "2"}', 'line 4: A is already set in line 2'],
  ['null in JSON', 'json', '{\n "A": null}', 'line 2: A is null'],
  ['a list in JSON', 'json', '{"B": "x",\r "A": []}', 'line 2: A is a list'],
  ['two commas in JSON', 'json', '{"A": "x9",,\n}', 'line 1: invalid JSON: expected a name in double quotes;'],
  ['a comma without an item in JSON', 'json', '{ ,}', 'line 1: invalid JSON'],
  ['an open comment in JSON', 'json', '{\n/*/ x9\n"A": "kd"}', 'line 2: invalid JSON: a comment does not end'],
  ['a comment within a number', 'json', '{/* x9\r\n\r */"A": 1/**/2}', 'line 3: invalid JSON'],
  ['a name with a space in JSON', 'json', '{\n"A B": "x9"}', "line 2: 'A B' is not a valid variable name"],
  [
    'a name of .NET',
    'json',
    '{\n"A:B": "x9"}',
    "line 2: 'A:B' is not a valid variable name. For the name A__B, add --nested flatten",
  ],
  ['a second JSON document', 'json', '{"A": "x9"}\n{\n"B": "kd"\n}\n', 'line 2: invalid JSON: more text follows'],
  ['incomplete JSON', 'json', '{"A": "x9"', 'line 1: invalid JSON: '],
  ['a no-break space in YAML', 'yaml', 'B: x\nA:\u00A0x9', 'line 2: the line contains a no-break space'],
  ['a duplicate name in YAML', 'yaml', 'A: 1\nA: 2', 'line 2: the name occurs twice'],
  ['null in YAML', 'yaml', 'B: x\nA: null', 'line 2: A is null, not a string'],
  ['~ in YAML', 'yaml', 'A: ~', 'line 1: A is null, not a string'],
  ['a tag instead of a value', 'yaml', 'B: x\nA: !x9kd', 'line 2: A starts with !, which is a tag in YAML. Quote the value'],
  ['a tag before a value', 'yaml', 'A: !x9 kd', 'line 1: A starts with !'],
  ['an anchor instead of a value', 'yaml', 'A: &x9kd', 'line 1: A starts with &, which is an anchor in YAML'],
  ['an anchor before a value', 'yaml', 'A: &x9 kd', 'line 1: A starts with &'],
  ['an alias', 'yaml', 'A: *x9', 'line 1: A is a list or an alias, not a string. Quote a value that starts with * or &'],
  ['a value that starts with @', 'yaml', 'A: @x9', 'line 1: quote a value that starts with this character'],
  ['a value that starts with |', 'yaml', 'A: |x9kd', 'line 1: unexpected text. A value may need quotes'],
  ['a value with a colon and a space', 'yaml', 'A: x9: kd', 'line 1: quote a value that contains a colon and a space'],
  ['a comment instead of a value', 'yaml', 'A: #x9kd', 'line 1: A is empty, because # starts a comment'],
  ['binary data', 'yaml', 'A: !!binary /w==', 'line 1: A contains binary data'],
])('%s is rejected with the line number, but without the value', async (_what, format, text, problem) => {
  const refusal = read(text, format);
  await expect(refusal).rejects.toThrow(`a.file, ${problem}`);
  await expect(refusal).rejects.not.toThrow(/x9|kd/);
});

test('an env file is read in the same way as docker reads it', async () => {
  const text = `# A=0\nA="x"\n  B= two #words \r\nC=a=b\nD=\n`;
  expect(await read(text, 'env-file')).toEqual({ A: '"x"', B: ' two #words ', C: 'a=b', D: '' });
  await expect(read('A=1\nHOME', 'env-file')).rejects.toThrow('a.file, line 2: expected NAME=value');
  await expect(read('A=1\nA=2', 'env-file')).rejects.toThrow('a.file, line 2: A is already set in line 1');
});

test('a scalar in YAML is the string that the file contains', async () => {
  const text = `A: yes
B: 1.10
C:
D: # a comment
E: "~"
F: 'null'
G: !!str 5
H: !!binary aGk=
I: -x
J: "!x &y"
`;
  expect(await read(text, 'yaml')).toEqual({
    A: 'yes',
    B: '1.10',
    C: '',
    D: '',
    E: '~',
    F: 'null',
    G: '5',
    H: 'hi',
    I: '-x',
    J: '!x &y',
  });
});

test('invalid JSON is refused with its line also with the parser message of Node.js 20', () => {
  const parser = jest.spyOn(JSON, 'parse').mockImplementationOnce(() => {
    throw new SyntaxError("Expected ':' after property name in JSON at position 6");
  });
  expect(() => parseJson('{\n"A" 1,\n"B": 2\n}')).toThrow(expect.objectContaining({ line: 2 }));
  parser.mockRestore();
});

test.each([
  ['json', '{"$schema": "settings.schema.json", "PORT": 80}'],
  ['yaml', '$schema: settings.schema.json\nPORT: 80'],
] as const)('a flat %s file is read without the field for its schema, with a warning', async (format, text) => {
  expect(await parseVariables('a.file', Buffer.from(text), { format, resolveReferences: false })).toEqual({
    values: { PORT: '80' },
    warnings: [{ name: '$schema', line: 1, problem: 'not imported, because it describes the file for editors.' }],
  });
});

test('only the warning about a reference has the mark of one', async () => {
  const { warnings } = await parseVariables('.env', Buffer.from('A=1\nB=${A}\nC=a$$b\n'), {
    format: 'dotenv',
    resolveReferences: false,
  });
  expect(warnings.map(({ name, isReference }) => [name, isReference])).toEqual([
    ['B', true],
    ['C', undefined],
  ]);
});

test('advice has the words of the program that reads the file, and lists the options that it names', async () => {
  const words = new Proxy({}, { get: (_words, phrase: string) => `<${phrase}>` }) as OptionWords;
  const parsed = (name: string, text: string, select?: string): Promise<unknown> =>
    parseVariables(name, Buffer.from(text), { format: null, resolveReferences: false, select, words });
  await expect(parsed('a.json', '{"A": [1]}')).rejects.toMatchObject({
    message: expect.stringContaining('A__B, <addFlatten>. To keep it as JSON, <addJson>. Nothing was written.'),
    options: ['nested'],
  });
  await expect(parsed('a.json', '{"A": "1"}', 'b')).rejects.toMatchObject({ options: ['select'] });
  await expect(parsed('a.env', 'A=a$$b')).resolves.toMatchObject({
    warnings: [{ problem: expect.stringContaining('<addFormat> compose-env') }],
  });
});
