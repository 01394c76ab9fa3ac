import { VariableType } from '@env-cli/wire';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { run as runHere, type RunResult } from '../../testing/run-program.ts';
import { FakeMember, FakeRefusal } from '../../testing/fake-member.ts';

const staging = {
  name: 'shop/staging',
  modifyRevision: 12n,
  labels: { team: 'shop' },
  description: 'the shop',
  variables: [
    { name: 'API_KEY', value: 'k-27', secret: true, valueBytes: 4n, comment: 'from the vendor' },
    { name: 'DB_URL', value: 'postgres://db', valueBytes: 13n, type: VariableType.URL },
    { name: 'LOG_LEVEL', value: 'info', valueBytes: 4n },
  ],
};
const prod = {
  name: 'shop/prod',
  modifyRevision: 9n,
  labels: { team: 'old', tier: 'prod' },
  variables: [
    { name: 'API_KEY', secret: true, type: VariableType.JSON },
    { name: 'DB_URL', value: 'x', type: VariableType.STRING },
    { name: 'LOG_LEVEL', value: 'debug' },
    { name: 'OLD', value: '1' },
  ],
};

/** The variables of staging in the expected write. */
const variables = [
  { name: 'API_KEY', value: 'k-27', secret: true, comment: 'from the vendor' },
  { name: 'DB_URL', value: 'postgres://db', type: 'VARIABLE_TYPE_URL', comment: '' },
  { name: 'LOG_LEVEL', value: 'info', comment: '' },
];

let fakeMember: FakeMember;
beforeAll(async () => {
  fakeMember = await FakeMember.start({});
});
afterAll(() => fakeMember.stop());
beforeEach(() => {
  fakeMember.requests.length = 0;
  fakeMember.handlers['Environments.Get'] = ({ name }) => {
    const environment = [staging, prod].find((each) => each.name === name);
    return environment === undefined
      ? new FakeRefusal('NOT_FOUND', 'ENVIRONMENT_NOT_FOUND', 'no', { environment: name })
      : { environment };
  };
  fakeMember.handlers['Environments.Write'] = () => ({ revision: 13n, changed: true });
});

const run = (line: string, stdin = ''): Promise<RunResult> =>
  runHere(line.split(' '), { env: { ENV_CLI_ENDPOINT: fakeMember.address }, stdin });
const writes = () => fakeMember.calls.filter(({ method }) => method === 'Environments.Write').map(({ request }) => request);

describe('copy', () => {
  test('copy creates the target with all variables, their attributes, labels and description in one write', async () => {
    expect(await run('copy shop/staging shop/eu')).toEqual({
      exitCode: 0,
      stdout: '',
      stderr: 'shop/eu is a copy of shop/staging, at revision 13.\n',
    });
    expect(writes()).toEqual([
      {
        namespace: 'default',
        operations: [{ environment: 'shop/eu', create: { variables, labels: { team: 'shop' }, description: 'the shop' } }],
        reason: 'copy of shop/staging at revision 12',
      },
    ]);
  });

  test('copy rejects an existing target, and names the flag that replaces it', async () => {
    fakeMember.handlers['Environments.Write'] = () =>
      new FakeRefusal('ALREADY_EXISTS', 'ENVIRONMENT_EXISTS', 'no', { environment: 'shop/prod' });
    expect(await run('copy shop/staging shop/prod')).toEqual({
      exitCode: 4,
      stdout: '',
      stderr: "env-cli: shop/prod already exists. To replace it, add --replace. To see it, run 'env-cli get shop/prod'.\n",
    });
  });

  test('copy --replace replaces the whole target, on the condition that the target has not changed', async () => {
    expect(await run('copy shop/staging shop/prod --replace --reason why')).toMatchObject({ exitCode: 0 });
    expect(writes()).toEqual([
      {
        namespace: 'default',
        conditions: [{ environment: 'shop/prod', modifyRevision: '9' }],
        operations: [
          { environment: 'shop/prod', unset: { names: ['API_KEY', 'OLD'] } },
          { environment: 'shop/prod', set: { variables } },
          { environment: 'shop/prod', label: { set: { team: 'shop' }, remove: ['tier'] } },
          { environment: 'shop/prod', describe: { description: 'the shop' } },
        ],
        reason: 'why',
      },
    ]);
  });

  test('copy --replace creates a missing target only with --create', async () => {
    expect(await run('copy shop/staging shop/eu --replace')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('environment shop/eu does not exist. To create it, add --create'),
    });
    expect(writes()).toEqual([]);
    expect(await run('copy shop/staging shop/eu --replace --create')).toMatchObject({ exitCode: 0 });
    expect(writes()).toMatchObject([{ operations: [{ environment: 'shop/eu', create: { variables } }] }]);
  });

  test('copy keeps the secret marks of its target', async () => {
    const target = { ...prod, variables: [{ name: 'LOG_LEVEL', secret: true }] };
    fakeMember.handlers['Environments.Get'] = ({ name }) => ({ environment: name === 'shop/prod' ? target : staging });
    expect(await run('copy shop/staging shop/prod --replace')).toMatchObject({ exitCode: 0 });
    const [first, second, third] = variables;
    const written = [first, second, { ...third, secret: true }];
    expect(writes()).toMatchObject([{ operations: [{}, { set: { variables: written } }, {}, {}] }]);
  });

  test('copy rejects an environment as its own target', async () => {
    expect(await run('copy shop/prod shop/prod')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining("cannot copy shop/prod to itself. To restore an earlier revision, run 'env-cli rollback"),
    });
    expect(fakeMember.calls).toEqual([]);
  });

  test('copy writes nothing if the user cannot read a secret', async () => {
    const hidden = { ...staging, variables: [{ name: 'API_KEY', secret: true, valueBytes: 4n }] };
    fakeMember.handlers['Environments.Get'] = () => ({ environment: hidden });
    expect(await run('copy shop/staging shop/eu')).toMatchObject({
      exitCode: 1,
      stderr: 'env-cli: you have no access to the value of API_KEY in shop/staging. Nothing was written.\n',
    });
    expect(writes()).toEqual([]);
  });
});

describe('import of a file from another environment', () => {
  const imported = '{"API_KEY": "k-27", "LOG_LEVEL": "info"}';
  const plain = { name: 'shop/prod', variables: staging.variables.map((each) => ({ ...each, secret: false })) };
  beforeEach(() => {
    fakeMember.handlers['Environments.Get'] = () => ({ environment: plain });
    fakeMember.handlers['Environments.List'] = () => ({ environments: [plain, staging] });
  });

  test('import names the variables that are secrets in another environment of the same folder', async () => {
    expect((await run('import - shop/prod --format json', imported)).stderr).toBe(
      `shop/prod has the values of standard input (2 variables), at revision 13.
API_KEY is a secret in shop/staging, but not in shop/prod. To mark it, run \
'env-cli mark shop/prod API_KEY --secret'. 'env-cli copy' keeps secret marks.
`,
    );
    expect(fakeMember.calls.at(-1)).toMatchObject({ request: { prefix: 'shop/', options: { view: 'VIEW_MASKED' } } });
  });

  test.each([
    ['--secret-names API_KEY', 'the secrets were named'],
    ['-o json', 'a program reads the output'],
  ])('import with %s prints no hint about secrets, because %s', async (flags) => {
    const { stderr } = await run(`import - shop/prod --format json ${flags}`, imported);
    expect(stderr).not.toContain('is a secret');
  });

  test('the import hint prefers an environment of the same folder to one of a subfolder', async () => {
    const names = ['eu/shop', 'staging'];
    fakeMember.handlers['Environments.List'] = () => ({ environments: names.map((name) => ({ ...staging, name })) });
    expect((await run('import - prod --format json', imported)).stderr).toContain('API_KEY is a secret in staging,');
  });

  test('import succeeds even if the other environments cannot be read', async () => {
    fakeMember.handlers['Environments.List'] = () => new FakeRefusal('PERMISSION_DENIED', 'INTERNAL', 'no');
    expect(await run('import - shop/prod --format json', imported)).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('shop/prod has the values of standard input (2 variables), at revision 13.\n'),
    });
  });
});
