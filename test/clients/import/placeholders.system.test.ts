import { join } from 'node:path';

import type { Client } from '@env-cli/client';
import { beforeEach, describe, expect, test } from '@jest/globals';

import type { Invocation } from '../../../apps/cli/src/invocation.ts';
import { writeFileVariables } from '../../../apps/cli/src/verbs/import/file-write.ts';
import { LineWriter } from '../../../apps/cli/src/verbs/import/line-writer.ts';
import { secret, usePaymentsTeam } from '../../security/access/payments-team.ts';
import { environmentYaml } from '../../operator/gitops/manifests.ts';
import { writeIn } from '../../kit/folder.ts';

const { root, dev, lea, robot, as, client, folder, submit } = await usePaymentsTeam();

type Values = Readonly<Record<string, string>>;

const stored = { KEY: `${secret}-1`, PASSWORD: `${secret}-2`, PORT: '80' };
const pulled = { KEY: '[SENSITIVE]', PASSWORD: '', PORT: '3000' };
let count = 0;
/** An environment with `stored`, in a folder of its own. `robot` can write it, but cannot reveal its secrets. */
let name: string;

await root.runAll('access grant robot editor shop/', 'access grant dev developer shop/');
beforeEach(async () => {
  name = `shop/${++count}/prod`;
  const variables = { KEY: { value: stored.KEY, secret: true }, PASSWORD: { value: stored.PASSWORD, secret: true }, PORT: '80' };
  await client.environments.create(name, { variables });
});

async function valuesOf(environment = name): Promise<object> {
  const { variables } = (await client.environments.get(environment, { view: 'full' })).environment;
  return Object.fromEntries(variables.map((each) => [each.name, each.value]));
}

const linesOf = (values: Values): string => Object.entries(values).reduce((text, [key, value]) => `${text}${key}=${value}\n`, '');
const lineOf = (environment: string, variables: object): string => `${JSON.stringify({ name: environment, variables })}\n`;

function folderWith(files: Values): string {
  for (const [path, text] of Object.entries(files)) writeIn(folder, `files-${count}/${path}`, text);
  return join(folder, `files-${count}`);
}

const imports: Readonly<Record<string, (values: Values) => string>> = {
  dotenv: (values) => `import ${writeIn(folder, 'a.env', linesOf(values))} ${name}`,
  'dotenv with --replace': (values) => `import ${writeIn(folder, 'a.env', linesOf(values))} ${name} --replace`,
  JSON: (values) => `import ${writeIn(folder, 'a.json', JSON.stringify(values))} ${name}`,
  YAML: (values) => `import ${writeIn(folder, 'a.yaml', JSON.stringify(values))} ${name}`,
  properties: (values) => `import ${writeIn(folder, 'a.properties', linesOf(values))} ${name}`,
  'a folder': (values) => `import ${folderWith({ 'prod.env': linesOf(values) })} shop/${count}/`,
  'JSON Lines': (values) => `import ${writeIn(folder, 'a.jsonl', lineOf(name, values))}`,
  'JSON Lines with --replace': (values) => `import ${writeIn(folder, 'a.jsonl', lineOf(name, values))} --replace`,
};
const commands = {
  ...imports,
  manifests: (values: Values) => `apply -f ${writeIn(folder, 'a.yaml', environmentYaml(name, values))}`,
};

describe.each(['dev', 'robot'])('as %s', (user) => {
  test.each(Object.entries(commands))('a placeholder in %s replaces a secret only with --allow-empty', async (_form, command) => {
    for (const flags of ['', ' --dry-run']) {
      const { exitCode, stderr } = await as(user).attempt(command(pulled) + flags);
      expect(stderr).toContain(`in ${name}, a placeholder would replace KEY, and the secret PASSWORD would become empty.`);
      expect([exitCode, await valuesOf()]).toEqual([1, stored]);
    }
    await as(user).run(`${command(pulled)} --allow-empty`);
    expect(await valuesOf()).toEqual(pulled);
  });

  test.each(Object.entries(imports))('--skip-empty imports the other variables of %s', async (_form, command) => {
    const messages = await as(user).output(`${command({ ...pulled, NEW: 'op://shop/a/b' })} --skip-empty`);
    expect(messages).toContain('because the value is missing: KEY, PASSWORD, NEW.');
    expect(await valuesOf()).toEqual({ ...stored, PORT: '3000' });
    expect(await root.output(`get ${name}`)).not.toContain(secret);
  });
});

test.each(Object.entries(commands))(
  'an empty secret in %s can be imported again, with and without the right reveal',
  async (_form, command) => {
    await client.environments.set(name, { PASSWORD: '' });
    const values = { ...stored, PASSWORD: '' };
    expect(await dev.output(command(values))).not.toContain('PASSWORD,');
    await robot.run(command({ ...values, PORT: '' }));
    expect(await valuesOf()).toEqual({ ...values, PORT: '' });
  },
);

test.each(Object.entries(commands))(
  'an empty value in %s leaves a secret alone that the user cannot see',
  async (_form, command) => {
    const values = { ...stored, PASSWORD: '', PORT: '81' };
    expect((await dev.attempt(command(values))).exitCode).toBe(1);
    expect(await robot.output(command(values))).toContain(`Not changed in ${name}: PASSWORD, because`);
    expect(await valuesOf()).toEqual({ ...stored, PORT: '81' });
    expect(JSON.parse((await robot.attempt(`${command(values)} -o json`)).stdout)).toMatchObject({ skippedVariables: 1 });
    expect(JSON.parse((await robot.attempt(`${command(stored)} -o json`)).stdout)).not.toHaveProperty('skippedVariables');
  },
);

test('apply and diff report no match while a secret was left alone, and a warning does not hide a match', async () => {
  const apply = commands.manifests({ PASSWORD: '', PORT: '81' });
  expect(await robot.output(apply)).toMatch(/Applied .*\. 1 secret may differ from the files/);
  expect(await robot.output(apply)).toContain('Nothing was written, but 1 secret may differ from the files');
  expect(await robot.attempt(apply.replace('apply', 'diff'))).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining('unknown'),
  });
  const withAddress = commands.manifests({ ADDRESS: 'op://shop/a/b' });
  await dev.run(withAddress);
  expect(await dev.output(withAddress)).toContain('The cluster already matches the files');
});

test('an import that changes nothing does not claim that the environment has a value that was left out', async () => {
  expect(await robot.output(imports['JSON']!({ PASSWORD: '', PORT: '80' }))).toContain('already has the other values.');
});

test('the mask that get prints replaces no secret', async () => {
  const mask = /\(secret.*\)/.exec(await dev.output(`get ${name}`))![0];
  expect((await dev.attempt(imports['JSON']!({ KEY: mask }))).stderr).toContain('a placeholder would replace KEY');
});

test.each(Object.entries(commands))(
  'the address of a secret in %s gets a warning, and replaces no secret',
  async (_form, command) => {
    const values = { ...stored, TOKEN: 'op://shop/api/token' };
    expect(await dev.output(command(values))).toMatch(/\(TOKEN\): the value is only an address in 1Password.*op inject/);
    await root.run(`mark ${name} TOKEN --secret`);
    await dev.run(command(values));
    expect((await dev.attempt(command({ ...values, TOKEN: 'op://shop/api/other' }))).stderr).toContain('would replace TOKEN');
    expect(await valuesOf()).toEqual(values);
  },
);

test('the check of a template that looks like an address reveals no other secret to the user', async () => {
  await root.run(`access grant lea developer ${name}`);
  await client.environments.set(name, { ADDRESS: { template: 'op://shop/${PORT}/a', secret: true } });
  const { stderr } = await lea.attempt(`set ${name} --template ADDRESS=op://shop/\${PORT}/b`);
  expect(stderr).toContain('a placeholder would replace ADDRESS');
  expect(await root.output('access remove lea --dry-run')).toContain(`replace ${name}: ADDRESS;`);
});

test('a mask replaces no plain value either', async () => {
  expect((await dev.attempt(imports['JSON']!({ PORT: '********' }))).stderr).toContain('a placeholder would replace PORT');
});

test('an empty value does not override an inherited secret', async () => {
  await root.run(`link grant ${name} ${name}-child`);
  await client.environments.create(`${name}-child`, { parents: [name] });
  const command = `import - ${name}-child`;
  const stdin = 'PASSWORD=\nPORT=81';
  expect((await dev.attempt(command, { stdin })).stderr).toContain('the secret PASSWORD would become empty');
  await dev.run(`${command} --skip-empty --replace`, { stdin });
  expect(await valuesOf(`${name}-child`)).toEqual({ ...stored, PORT: '81' });
});

test('a value that was built from a missing secret does not replace the complete one', async () => {
  const [command, stdin] = [`import - ${name} --resolve-references`, 'PASSWORD=\nKEY=pg://app:${PASSWORD}@db\nPORT=81'];
  expect((await robot.attempt(command, { stdin })).exitCode).toBe(1);
  expect(await robot.output(`${command} --skip-empty`, { stdin })).toMatch(/missing: PASSWORD, KEY\.[^]*\(1 of 3 variables\)/);
  expect(await valuesOf()).toEqual({ ...stored, PORT: '81' });
});

test('a folder with one placeholder for a secret writes no environment', async () => {
  const files = folderWith({ 'dev.env': 'PORT=1', 'prod.env': linesOf(pulled) });
  expect((await dev.attempt(`import ${files} shop/${count}/ --create`)).stderr).toContain('Nothing was written.');
  await expect(valuesOf(`shop/${count}/dev`)).rejects.toMatchObject({ reason: 'ENVIRONMENT_NOT_FOUND' });
});

test('a line does not empty the secret of an earlier line', async () => {
  const stdin = lineOf(name, { NEW: { value: secret, secret: true } }) + lineOf(name, { NEW: '' });
  expect((await dev.attempt('import - --format jsonl', { stdin })).stderr).toContain(`line 2: in ${name}, the secret NEW`);
  expect(await valuesOf()).toEqual({ ...stored, NEW: secret });
});

test('a request cannot contain a placeholder for a secret, and one with --skip-empty keeps the secret', async () => {
  await root.run(`protect ${name} --approvers root --authors dev`);
  const command = `${imports['dotenv with --replace']!(pulled)} --request`;
  expect((await dev.attempt(command)).stderr).toContain('a placeholder would replace KEY');
  await root.run(`request approve ${await submit(`${command} --skip-empty`)} --yes`);
  expect(await valuesOf()).toEqual({ ...stored, PORT: '3000' });
});

/** Another user sets the secret NEW_0 directly before each write of this client. */
function overtakenClient(): Client {
  const { environments } = client;
  const write: typeof environments.write = async (...parameters) => {
    await environments.set(name, { NEW_0: { value: secret, secret: true } });
    return await environments.write(...parameters);
  };
  return { environments: { get: environments.get.bind(environments), write } } as Client;
}

describe.each([1, 600])('with %d empty values', (emptyCount) => {
  const variables = Object.fromEntries(Array.from({ length: emptyCount }, (_, at) => [`NEW_${at}`, '']));

  test('a file does not empty a secret that was set between its read and its write', async () => {
    const invocation = { io: { env: { CI: 'true' } }, settings: { timeoutMs: 10_000 } } as unknown as Invocation;
    await expect(writeFileVariables(invocation, overtakenClient(), { environment: name, variables }, {}, {})).rejects.toThrow(
      'NEW_0 would become empty',
    );
    expect(await valuesOf()).toEqual({ ...stored, NEW_0: secret });
  });

  test('a line does not empty a secret that was set between its read and its write', async () => {
    const writer = new LineWriter(overtakenClient(), {
      replace: false,
      createIfAbsent: false,
      write: {},
      onWritten: () => undefined,
    });
    await writer.add(1, { name, variables, labels: {}, description: '' }, 1);
    await writer.end();
    expect(writer.failed?.error.message).toContain('NEW_0 would become empty');
    expect(await valuesOf()).toEqual({ ...stored, NEW_0: secret });
  });
});
