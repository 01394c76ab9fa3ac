import { expect, test } from '@jest/globals';
import { stringify } from 'yaml';

import { parseVariables } from '../variables-file.ts';
import type { StructureOptions } from './found-variables.ts';

const secret = 'x9kd ü\n';
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const flatten = { nested: 'flatten' } as const;

const parse = (name: string, content: string | Buffer, options: StructureOptions = {}) =>
  parseVariables(name, Buffer.from(content), { format: null, resolveReferences: false, ...options });

/** The name of a secret gets a `!`. */
async function read(...args: Parameters<typeof parse>): Promise<Record<string, string>> {
  const { values, secretNames } = await parse(...args);
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [secretNames?.has(name) ? `${name}!` : name, value]));
}

const manifest = (kind: string, fields: object, name = 'shop') => ({ apiVersion: 'v1', kind, metadata: { name }, ...fields });
const vault = (data: object | null) => ({ lease_duration: 0, renewable: false, data, warnings: null });
const version = (data: object | null) => ({ data, metadata: { version: 2, created_time: '2026-01-01T00:00:00Z' } });
const parameter = (Name: string, Value: string, Type = 'String') => ({ Name, Type, Value, Version: 1 });
const managed = (Name: string, SecretString: string) => ({ ARN: 'arn', Name, SecretString, VersionStages: ['AWSCURRENT'] });
const compose = (environment: unknown) => ({ services: { db: { image: 'pg' }, api: { environment } } });
const twoServices = { services: { a: { environment: ['A=1'] }, b: { environment: ['B=2'] } } };
const list = manifest('List', {
  items: [manifest('ConfigMap', { data: { A: '1' } }, 'a'), manifest('Secret', { data: { K: base64(secret) } })],
});
const marked = { 'K!': secret };

test.each<[string, object, StructureOptions, Record<string, string>]>([
  ['nested values', { db: { hosts: ['a', { b: true }] }, A: 1 }, flatten, { db__hosts__0: 'a', db__hosts__1__b: 'true', A: '1' }],
  ['nested values as JSON', { db: { a: [1, '1', null, true] } }, { nested: 'json' }, { db: '{"a":[1,"1",null,true]}' }],
  ['a Secret', manifest('Secret', { data: { K: base64('old'), E: '' }, stringData: { K: secret } }), {}, { ...marked, 'E!': '' }],
  ['a ConfigMap', manifest('ConfigMap', { data: { A: 'YQ==' }, binaryData: { B: 'YQ==' } }), {}, { A: 'YQ==', B: 'a' }],
  ['a List', list, {}, { A: '1', ...marked }],
  ['one object of a List', list, { select: 'shop' }, marked],
  ['a mapping of Compose', compose({ A: '$$B $${C} 5$', B: '', SHELL: null }), {}, { A: '$B ${C} 5$', B: '' }],
  ['a list of Compose', compose(['A="b=c"', 'B=', 'SHELL']), {}, { A: '"b=c"', B: '' }],
  ['one service of Compose', twoServices, { select: 'b' }, { B: '2' }],
  ['a block of Compose', { environment: ['A=1'] }, {}, { A: '1' }],
  ['settings with an environment', { environment: ['a'] }, flatten, { environment__0: 'a' }],
  ['settings with a field of Doppler', { a: { computed: true, b: 1 } }, flatten, { a__computed: 'true', a__b: '1' }],
  ['the scalars of a parameter', { Type: 'SecureString', Value: secret }, {}, { Type: 'SecureString', 'Value!': secret }],
  ['the scalars of a secret of AWS', { Name: 'a', SecretString: secret }, {}, { Name: 'a', 'SecretString!': secret }],
  ['a flat name like a field of AWS', { A: '1', SecretString: 'a' }, {}, { A: '1', SecretString: 'a' }],
  ['settings with services', { services: { a: { environment: 'b' } } }, flatten, { services__a__environment: 'b' }],
  [
    'Doppler',
    { K: { computed: secret, raw: '${B}' }, A: { computed: '1', computedVisibility: 'unmasked' } },
    {},
    { A: '1', ...marked },
  ],
  ['Infisical', [{ key: 'K', value: secret, type: 'shared' }], {}, marked],
  ['Vault KV 1', vault({ K: secret, data: 'a' }), {}, { ...marked, 'data!': 'a' }],
  ['Vault KV 2', vault(version({ K: secret, a: { b: 1 } })), flatten, { ...marked, 'a__b!': '1' }],
  ['the data of Vault KV 2', version({ K: secret }), {}, marked],
  [
    'parameters',
    { Parameters: [parameter('/s/K', secret, 'SecureString'), parameter('/s/Ka/b', '1')] },
    {},
    { ...marked, Ka__b: '1' },
  ],
  ['a folder of parameters', [parameter('/s/db/a', '1'), parameter('/s2/b', '2')], { select: '/s' }, { db__a: '1' }],
  ['one parameter', { Parameter: parameter('K', secret, 'SecureString') }, {}, marked],
  ['no parameters', { Parameters: [] }, {}, {}],
  ['a secret of AWS with JSON', managed('s/db', JSON.stringify({ K: secret, port: 1 })), {}, { ...marked, 'port!': '1' }],
  ['a binary secret of AWS', { ARN: 'arn', Name: 's/K', SecretBinary: base64(secret), VersionStages: [] }, {}, marked],
  [
    'secrets of AWS',
    { SecretValues: [managed('s/K', secret), managed('s/db', '{"a":1}')], Errors: [] },
    {},
    { ...marked, 'db__a!': '1' },
  ],
  [
    'Consul',
    [
      { key: 's/', flags: 0, value: '' },
      { key: 's/A', flags: 0, value: 'YQ==' },
    ],
    {},
    { A: 'a' },
  ],
  ['the API of Consul', [{ Key: 's/A', Flags: 0, Value: null }], {}, { A: '' }],
  ['flat names like those of an export', { apiVersion: 'v1', kind: 'Secret' }, {}, { apiVersion: 'v1', kind: 'Secret' }],
])('a file with %s gives the same values and marks, however it was saved', async (_what, sample, options, expected) => {
  for (const [name, text] of [
    ['pipe', JSON.stringify(sample)],
    ['a.json', JSON.stringify(sample, null, '\t')],
    ['a.yaml', `# a\n---\n${stringify(sample)}---`],
  ] as const) {
    const windows = `\uFEFF\n${text}\n\n`.replaceAll('\n', '\r\n');
    for (const saved of [text, windows, Buffer.from(windows, 'utf16le'), text.replaceAll('\n', '\r')])
      expect(await read(name, saved, options)).toEqual(expected);
  }
});

test('manifests in a pipe are recognized, and other kinds are reported', async () => {
  const text = [manifest('Service', {}), list].map((each) => stringify(each)).join('---\n');
  expect(await parse('pipe', text)).toMatchObject({ values: { A: '1', K: secret }, warnings: [{ name: 'shop', line: 1 }] });
});

test('a flat part of an export of Secrets Manager remains names and values, with a warning', async () => {
  expect(await parse('pipe', '{"SecretString": "a"}')).toMatchObject({ values: { SecretString: 'a' }, warnings: [{ line: 1 }] });
});

test('dotenv with a manifest in a value remains dotenv', async () => {
  expect(await read('pipe', 'A="\napiVersion: v1"')).toEqual({ A: '\napiVersion: v1' });
});

test('a Compose file can use aliases and merge keys, and tags outside of its variables', async () => {
  const text =
    'x-a: &a {A: &v 1, B: 1}\nx-b: &b {A: 2}\nservices:\n s:\n  ports: !reset []\n  environment:\n   B: 3\n   <<: [*a, *b]\n   C: *v\n   D:';
  expect(await parse('pipe', text)).toMatchObject({ values: { A: '1', B: '3', C: '1' }, warnings: [{ name: 'D', line: 10 }] });
});

test.each(['a.json', 'a.yaml'])(
  'nested numbers in %s keep their digits, and values that give no variable are reported',
  async (name) => {
    const text = '{"a": [12345678901234567890, 1.10,\n null, {}]}';
    expect(await read(name, text, { nested: 'json' })).toEqual({ a: '[12345678901234567890,1.10,null,{}]' });
    expect((await parse(name, text, flatten)).warnings).toMatchObject([
      { name: 'a__2', line: 2 },
      { name: 'a__3', line: 2 },
    ]);
  },
);

const aliasesOf = (first: string): string =>
  `a0: &a0 ${first}\n${Array.from({ length: 9 }, (_, at) => `a${at + 1}: &a${at + 1} [${`*a${at},`.repeat(9)}]`).join('\n')}`;

test.each<[string, object | string, StructureOptions]>([
  ['line 3: B is an object, not a string. For names such as A__B, add --nested flatten', { A: 1, B: { C: secret } }, {}],
  ['line 4: a__b is already set in line 2', { a__b: 1, a: { b: secret } }, flatten],
  ["line 3: 'a__b c' is not a valid variable name", { a: { 'b c': secret } }, flatten],
  ['jq from_entries', [{ name: 'A', value: secret }], {}],
  ['Remove --select', { A: secret }, { select: 'a' }],
  ['line 8: K is not base64', manifest('Secret', { data: { K: secret } }), {}],
  ['K contains binary data', manifest('Secret', { data: { K: '/w==' } }), {}],
  ['no Secret and no ConfigMap', manifest('SealedSecret', { spec: { K: secret } }), flatten],
  ['env-cli apply', manifest('Environment', { apiVersion: 'env-cli.io/v1' }), {}],
  ['encrypted by SOPS', manifest('Secret', { stringData: { K: secret }, sops: { mac: 'ENC[AES256_GCM,' } }), {}],
  ['Add --select with one of them: a, b', twoServices, {}],
  ['services is an object, not a string', { port: 1, ...compose({ A: secret }) }, {}],
  ['--select must be one of these names: a, b', twoServices, { select: 'c' }],
  ["A refers to a variable of the shell or of .env. Run 'docker compose config", compose(['A=$$$x9kd']), {}],
  ['the start of the entry is not a valid', compose([secret]), {}],
  ['through env_file', { services: { a: { env_file: '.env' } } }, {}],
  ['K is restricted', { K: { computed: null } }, {}],
  ['K is a personal override', [{ key: 'K', value: secret, type: 'personal' }], {}],
  ['K is hidden', [{ key: 'K', value: '<hidden-by-infisical>', type: 'shared' }], {}],
  ['vault kv undelete', vault(version(null)), {}],
  ['--with-decryption', [parameter('K', `AQICAH${'x9kd'.repeat(40)}`, 'SecureString')], {}],
  ['only one page', { Parameters: [parameter('K', secret)], NextToken: 'x9kd' }, {}],
  ['lacks the entries in Errors', { SecretValues: [], Errors: [{}] }, {}],
  ['no field Value', { Parameters: [{ Name: 'K', Type: 'String' }] }, {}],
  ['All entries are below /s/', [parameter('/s/K', secret)], { select: 't' }],
  ['line 4: in the secret K: invalid JSON', managed('K', '{"a": x9kd}'), {}],
  ['Quote a value that starts with {', 'A: {x9kd}', flatten],
  ['line 2: a value in A starts with !', 'A:\n B: !x9kd', { nested: 'json' }],
  ['line 3: the file contains more than one document', 'A: 1\n---\nB: x9kd', {}],
  ['nested too deeply', 'A: &a [*a]', flatten],
  ['more than 100,000 values', aliasesOf('x9kd'), flatten],
  ['more than 16 MiB', aliasesOf('x9kd'.repeat(1000)), { nested: 'json' }],
])('a structured file is refused without its values: %s', async (problem, sample, options) => {
  const refusal =
    typeof sample === 'string' ? read('a.yaml', sample, options) : read('a.json', JSON.stringify(sample, null, 1), options);
  await expect(refusal).rejects.toThrow(problem);
  await expect(refusal).rejects.toThrow(/^a\.\w+, line \d+: (?!.*x9kd).* Nothing was written\.$/);
});

test.each([
  ['heroku config --json', '=== shop Config Vars\n\nK: x9kd'],
  ['vault kv get -format=json', '== Data ==\r\nKey    Value\r\n---    -----\r\nK      x9kd'],
  ['doppler secrets --json', '┌───┐\n│ K │ x9kd │'],
  ['--output json', 'PARAMETERS\tarn\tx9kd'],
  ['kubectl get -o json', 'Name:  shop\nNamespace:  a'],
  ['This is CSV', 'Key,Value\nK,x9kd'],
  ['For TOML or INI', '[db]\r\nK = "x9kd"'],
  ['For XML', '<a>x9kd</a>'],
  ['Remove the lines with ```', '```yaml\nK: x9kd\n```'],
])('the refusal of another form names its conversion: %s', async (advice, text) => {
  await expect(read('pipe', text)).rejects.toThrow(new RegExp(`^pipe, line 1: (?!.*x9kd).*${advice}`));
});
