import { gzipSync } from 'node:zlib';

import { expect, test } from '@jest/globals';

import { parseVariables, type FileVariables, type ImportFormat } from './variables-file.ts';

const read = (name: string, content: string | Uint8Array, format: ImportFormat | null = null): Promise<FileVariables> =>
  parseVariables(name, Buffer.from(content), { format, resolveReferences: false });

test.each<[string, string | Uint8Array, Record<string, string>]>([
  [
    'the escapes that Java writes',
    String.raw`db.url=jdbc\:pg\://db\:5432` + '\n' + String.raw`dir=C\:\\data\#1`,
    { 'db.url': 'jdbc:pg://db:5432', dir: 'C:\\data#1' },
  ],
  ['all three separators', 'a = 1\nb:2\n  c 3\nd\ne==', { a: '1', b: '2', c: '3', d: '', e: '=' }],
  ['comments, which a backslash does not continue', '# a\\\nb=1#kept\n! c', { b: '1#kept' }],
  ['continued lines without their indentation', 'a=one, \\\r\n    two\\\\\nb="x" ', { a: 'one, two\\', b: '"x" ' }],
  ['Unicode escapes', String.raw`a=\u00fc\uD83C\uDF0D\t\ `, { a: 'ü🌍\t ' }],
  ['UTF-8', 'a=Zürich', { a: 'Zürich' }],
  ['ISO 8859-1', Buffer.from('a=Zürich', 'latin1'), { a: 'Zürich' }],
])('a .properties file can contain %s', async (_what, content, values) => {
  expect(await read('app.PROPERTIES', content)).toEqual({ values, warnings: [] });
});

test.each<[string, string, Record<string, string>]>([
  ['a continued line in quotes', 'OPTS="-Xmx1g \\\n-Dmode=prod"\n', { OPTS: '-Xmx1g -Dmode=prod' }],
  ['a continued line without quotes', 'OPTS=-a \\\n  -b  \nB=2', { OPTS: '-a   -b', B: '2' }],
  ['comments with # and ;', '; a\n # b\nexport A=1\r\n', { A: '1' }],
  [
    'backslashes',
    String.raw`A=a\b\\c` + '\n' + String.raw`B="a\n\$\"\\"` + '\n' + String.raw`C='a\'`,
    { A: 'ab\\c', B: 'a\\n$"\\', C: 'a\\' },
  ],
  ['several quoted parts', `A="a" 'b' c "d"`, { A: 'abc "d"' }],
])('a file for systemd can contain %s', async (_what, text, values) => {
  expect(await read('shop', text, 'systemd')).toEqual({ values, warnings: [] });
});

test('input without a known ending is JSON if it starts with {', async () => {
  expect((await read('standard input', '\uFEFF\n{\n  "PORT": "8080"\n}\n')).values).toEqual({ PORT: '8080' });
});

const ciphertext = 'ENC[AES256_GCM,data:x9kd,iv:x9kd,tag:x9kd,type:str]';

test.each<[string, string, string | Uint8Array, ImportFormat | null]>([
  ['line 2: the key is not a valid variable name', 'a.properties', 'a=1\nx9kd[0]=1', null],
  ['line 1: \\u needs four hexadecimal digits', 'a.properties', String.raw`a=C:\users\x9kd`, null],
  ['line 3: a is already set in line 1', 'a.properties', 'a=1\\\n2\na=x9kd', null],
  ['line 1: a contains half of a surrogate pair', 'a.properties', String.raw`a=x9kd\uD83C`, null],
  ['line 1: a backslash is followed by CR', 'a', 'A="x9kd \\\r\nb"\r\n', 'systemd'],
  ['line 3: the quote " is not closed', 'a', 'A=1\\\n2\nB="x9kd', 'systemd'],
  ["line 1: expected NAME=value: there is no '='", 'a', '[x9kd]\nA=1', 'systemd'],
  [
    'Line 1 ends with a backslash. To join such lines as sh and systemd do, add --format systemd',
    'a.env',
    'A=a \\\n-Dx9kd=1',
    null,
  ],
  ['The input was read as dotenv. For another format, add --format yaml', 'standard input', 'A: x9kd', null],
  ['For JSON, add --format json', 'a.env', '{"A": "x9kd"}', null],
  ['add --format jsonl', 'standard input', '{"name":"a","variables":{"A":"x9kd"}}\n{"name":"b","variables":{}}', null],
  ['line 1: A\\u{1b} is null', 'a.json', '{"A\\u001b": null}', null],
  [
    "encrypted by SOPS. Run 'sops -d FILE | env-cli import - ENVIRONMENT --format dotenv'",
    'a.env',
    `A=${ciphertext}\nsops_mac=${ciphertext}`,
    null,
  ],
  ['encrypted by SOPS', 'a.json', `{"A": "${ciphertext}", "sops": {"mac": "${ciphertext}"}}`, null],
  ['encrypted by SOPS', 'a.yaml', `A: ${ciphertext}\nsops:\n  age: []\n  mac: ${ciphertext}`, null],
  ['line 1', 'a.properties', '-----BEGIN AGE ENCRYPTED FILE-----\nx9kd', null],
  ['line 1', 'a.asc', '-----BEGIN PGP MESSAGE-----\n\nx9kd', null],
  ['line 1', 'a.properties', Uint8Array.of(0x8c, 0x0d, 0x04, 0x09), null],
  ['line 1', 'a.yml', '$ANSIBLE_VAULT;1.1;AES256\n3339', null],
  ['line 1: A is encrypted by Ansible Vault', 'a.yml', 'A: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n  3339', null],
  ['contains a zero byte', '.env', '\0GITCRYPT\0x9kd', null],
  ['encrypted by OpenSSL', '.env', 'U2FsdGVkX1x9kd==', null],
  ['decrypt or unpack it', 'a.env.gz', gzipSync('A=x9kd'), null],
  ['decrypt or unpack it', 'a.properties.gz', gzipSync('A=x9kd'), null],
])('a refusal says "%s" for the file %s, without a value', async (problem, name, content, format) => {
  const refusal = read(name, content, format);
  await expect(refusal).rejects.toThrow(problem);
  await expect(refusal).rejects.not.toThrow('x9kd');
});

test.each<[string, string, ImportFormat, string]>([
  ['add --format systemd', 'A="-Xmx1g \\\n-Dmode=prod"', 'dotenv', '-Xmx1g \\\n-Dmode=prod'],
  ['add --format systemd', 'A=x \\\nC=2', 'dotenv', 'x \\'],
  ['add --format properties', String.raw`A=jdbc\:pg`, 'dotenv', String.raw`jdbc\:pg`],
  ['the quotes are a part of the value', 'A="x"', 'properties', '"x"'],
  ['the text after # is a part of the value', 'A=1 # one', 'properties', '1 # one'],
  ['lost its backslashes', String.raw`A=C:\temp\new`, 'properties', 'C:\temp\new'],
  ['the text after # is a part of the value', 'A=1 # one', 'systemd', '1 # one'],
  ['encrypted by SOPS', `A=${ciphertext}`, 'dotenv', ciphertext],
  ['encrypted by dotenvx', `A="encrypted:${'B'.repeat(130)}"`, 'dotenv', `encrypted:${'B'.repeat(130)}`],
  ['encrypted by Jasypt', 'A=ENC(eDlrZA==)', 'properties', 'ENC(eDlrZA==)'],
])('a warning says "%s" with the line of %j, and the value stays as it is', async (problem, text, format, value) => {
  const { values, warnings } = await read('a', `B=1\n${text}`, format);
  expect(values['A']).toBe(value);
  expect(warnings).toMatchObject([{ name: 'A', line: 2, problem: expect.stringContaining(problem) }]);
});

test.each([
  "A=C:\\dir\\\n#;A='C:\\dir\\' # for sh\n",
  "A='x\\\ny\\:'",
  String.raw`A=\\files\shop`,
  'A="x\\\\\ny"',
  'A=encrypted:no',
])('the dotenv file %j gets no warning', async (text) => {
  expect((await read('.env', text)).warnings).toEqual([]);
});
