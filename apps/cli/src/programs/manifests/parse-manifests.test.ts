import { readFileSync } from 'node:fs';

import { writeYaml } from '@env-cli/formats/yaml';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';

import { schemaObjectOf } from '../../manifest-format/schema-object.ts';
import { run } from '../../testing/run-program.ts';
import { parseManifests } from './parse-manifests.ts';

const head = 'apiVersion: env-cli.io/v1\nkind: Environment\nmetadata: { name: a, namespace: shop }\n';
/** The variable is in line 6. */
const declaring = (variable: string): string => `${head}spec:\n  variables:\n  - ${variable}\n`;
const mirror = (target: string): string => `${head.replace('Environment', 'Mirror')}spec:\n  target: ${target}\n`;
const schema = (rules: string): string => `${head.replace('Environment', 'Schema')}spec: { scope: a/, variables: ${rules} }\n`;

test.each([
  [declaring('{ name: A, value: pass,hunter2 }'), 'line 6: unknown field in spec.variables[0]. The fields are name, value'],
  [declaring('{ name: A, valeu: hunter2 }'), 'line 6: unknown field in spec.variables[0]. A similar field is value'],
  [declaring('{ name: A=hunter2 }'), 'line 6: spec.variables[0].name must be'],
  [declaring('A=hunter2'), 'line 6: spec.variables[0] must be a mapping'],
  [declaring('{ name: A, secret: hunter2 }'), 'secret must be true or false'],
  [declaring('name: A\n    value: #hunter2'), 'line 7: spec.variables[0].value is blank'],
  [declaring('name: A\n    value: !hunter2 x'), 'is a tag'],
  [declaring('name: A\n    value: *hunter2'), 'quote a value that starts with *'],
  [declaring('name: A\n    value: "hunter2\\q"'), 'line 7: invalid YAML'],
  [declaring('{ name: A, value: "hunter2\\0" }'), 'zero byte'],
  [declaring('{ name: A, value: null }'), 'is null'],
  [declaring('{ name: A, value: "sealed:v1:x", secret: false }'), 'always a secret'],
  [declaring('{ name: A, value: "ENC[AES256_GCM,data:x]" }'), 'sops -d'],
  [declaring('{ name: A, valueFrom: {} }'), 'needs the operator'],
  [declaring('{ name: A, value: hunter2, template: x }'), 'has value and template'],
  [declaring('{ name: A, template: "sealed:v1:x" }'), 'sealed template'],
  [declaring('{ name: A, generate: true }'), 'generate must be {}'],
  [declaring('{ name: A, generate: { bytes: hunter2 } }'), 'has 12 to 1024 bytes'],
  [declaring('{ name: A, generate: {}, secret: false }'), 'always a secret'],
  [declaring('{ name: A, value: x, expires: 90d }'), 'expires must be a date'],
  [declaring('{ name: A, expires: never }'), 'expires needs value'],
  [`${head}spec: { parents: [a, a] }`, 'parents[1] repeats'],
  [`${head}spec: { linkGrants: [{ scope: '' }] }`, "'*' for all"],
  [`${head}spec: { linkGrants: [{ scope: a, variables: [] }] }`, 'omit the list'],
  [schema('{ A=hunter2: {} }'), 'a key of spec.variables must be'],
  [schema('{ A: { enum: [] } }'), 'empty enum'],
  [schema('{ A: { maxAge: 90 } }'), 'maxAge must be a duration'],
  [schema('{}').replace('env-cli.io', 'envcli.io'), 'apiVersion must be'],
  [declaring('name: A\n  - name: A'), 'line 7: A is already declared in line 6'],
  [`${head}spec:\n  variables:\n`, 'line 5: spec.variables must be a list'],
  [
    `${declaring('name: A')}---\n${declaring('name: B')}`,
    'line 8: Environment shop/a is already declared in standard input, line 1',
  ],
  [head.replace('env-cli.io', 'envcli.io'), 'line 1: apiVersion must be env-cli.io/v1'],
  [head.replace('Environment', 'Enviroment'), 'line 2: kind must be one of'],
  [head.replace(', namespace: shop', ''), 'line 3: metadata lacks the field namespace'],
  [mirror('{ provider: file, format: xml }'), 'line 5: spec.target.format must be one of'],
  [mirror('{ provider: file, region: x }'), 'The fields are provider, directory, format'],
  ['A=hunter2\n', 'line 1: the document must be a mapping'],
  ['# nothing\n---\n', 'contains no Environment, Schema or Mirror'],
])('wrong manifest %# is refused with its place and without its content', async (stdin, message) => {
  const { exitCode, stdout, stderr } = await run(['apply', '-f', '-'], { stdin });
  expect(stderr).toContain(message);
  expect(stderr).not.toContain('hunter2');
  expect([exitCode, stdout]).toEqual([1, '']);
});

test.each([
  ['seal a B hunter2', 'cannot be an argument'],
  ['seal a B=hunter2', 'cannot be an argument'],
  ['seal a', 'needs an environment and the name'],
  ['apply -f - --prune', 'needs --set'],
  ['apply -f - --set a,b', '--set must be'],
  ['apply -f - --delete-brake 9', 'needs --prune'],
  ['diff a -f -', 'cannot be used with an environment'],
  ['diff', "missing required argument 'environment'"],
  ['export a --manifest -o dotenv', 'supports -o yaml'],
])('env-cli %s is a usage error', async (line, message) => {
  const { exitCode, stderr } = await run(line.split(' '));
  expect(stderr).toContain(message);
  expect(stderr).not.toContain('hunter2');
  expect(exitCode).toBe(2);
});

test.each(['1.10', '007', 'no', '2026-01-01'])('the value %s in a manifest is the string that the file shows', (value) => {
  expect(parseManifests('f', declaring(`{ name: A, value: ${value} }`))).toMatchObject([{ variables: [{ update: { value } }] }]);
});

test('objects of other programs and empty documents are skipped', () => {
  const text = `---\n---\napiVersion: v1\nkind: Secret\nsops: {}\n---\n${head}---\n`;
  expect(parseManifests('f', text)).toMatchObject([{ name: 'shop/a', variables: null, source: { line: 7 } }]);
});

test.each(['\uFEFF---\n', '---\n\uFEFF', '\uFEFF# b\r\n---\r\n'])('joined files can have byte order marks: %j', (between) => {
  const text = `${head}${between}${declaring('{ name: A, value: "x\uFEFF" }').replace('name: a', 'name: b')}`;
  expect(parseManifests('f', text)).toMatchObject([
    { name: 'shop/a' },
    { name: 'shop/b', variables: [{ update: { value: 'x\uFEFF' } }] },
  ]);
});

test('the options of a target have the types of the SDK', () => {
  const text = mirror('{ provider: kubernetes, context: 007, restartWorkloads: true, rolloutTimeoutMs: 60000 }');
  const target = { context: '007', restartWorkloads: true, rolloutTimeoutMs: 60_000 };
  expect(parseManifests('f', text)).toMatchObject([{ definition: { target } }]);
});

test('apply knows exactly the fields of the CRD', async () => {
  const definition = parse(readFileSync('deploy/chart/templates/crd-environment.yaml', 'utf8'));
  const fields = definition.spec.versions[0].schema.openAPIV3Schema.properties.spec.properties;
  for (const [stdin, expected] of [
    [`${head}spec: { x: 1 }`, fields],
    [declaring('x: 1'), fields.variables.items.properties],
  ]) {
    const { stderr } = await run(['apply', '-f', '-'], { stdin });
    expect(/The fields are ([^.]+)/.exec(stderr)?.[1]?.split(', ').toSorted()).toEqual(Object.keys(expected).toSorted());
  }
});

test('a Schema of another program is skipped', () => {
  expect(parseManifests('f', schema('{}').replace('env-cli.io', 'kafka.example'))).toEqual([]);
});

test('a printed schema is read as the same schema', () => {
  const variables = {
    A: { required: true, secret: true, local: true, pattern: String.raw`sk_\w{2,}`, maxAgeMs: 5_400_000, description: 'a: b' },
    B: { type: 'number', min: '0', max: '1.10', enum: ['1', '', 'null'] },
    C: {},
  } as const;
  const given = { name: 'a', scope: '', partial: ['a/'], closed: true, variables };
  expect(parseManifests('f', writeYaml(schemaObjectOf(given)))).toMatchObject([{ schema: given }]);
});
