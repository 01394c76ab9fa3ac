import { Readable } from 'node:stream';

import { until } from '@env-cli/support/testing';
import { describe, expect, test } from '@jest/globals';

import { underTest as github } from '../../../libs/mirrors/providers/lists/src/github/testing/under-test.ts';
import { underTest as gitlab } from '../../../libs/mirrors/providers/lists/src/gitlab/testing/under-test.ts';
import { filesContaining } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { usePlatformCluster } from './platform-cluster.ts';

const users = { bob: ['maintainer shop/ --target gitlab-ci/default/acme/shop/'], lea: ['editor shop/'] };
const { cluster, fake, target, tokensDir, values, writeToken } = await usePlatformCluster(gitlab, { access: true, users });
const [admin, bob, lea] = [cluster.admin, cluster.as('bob'), cluster.as('lea')];
const refusalOf = async (line: string, user = admin): Promise<string> => {
  const { exitCode, stderr } = await user.attempt(line);
  expect(exitCode).not.toBe(0);
  return stderr;
};

await admin.run('create shop/ci LEVEL=info');
await bob.run(`mirror create ci ${target} --scope shop/ci`);

describe('a mirror to a platform', () => {
  test('a grant limits a maintainer to one project of one server', async () => {
    for (const options of ['project=acme/shop2', 'group=acme', 'project=acme/shop --option server=other'])
      expect(await refusalOf(`mirror create other --to gitlab-ci --option ${options} --prefix shop/`, bob)).toContain(
        'gitlab-ci/',
      );
    await bob.run('mirror create other --to gitlab-ci --option project=Acme/Shop --option scope=qa --scope shop/qa --dry-run');
  });

  test('only a caller with the right mirror sees the project', async () => {
    expect(await bob.output('mirror list -o json')).toContain('acme/shop');
    expect(await lea.output('mirror list -o json')).not.toContain('acme');
  });

  test.each([
    ['another spelling of a mirrored place', '--option project=ACME/shop', 'overlap with mirror ci'],
    ['a server without a token', '--option project=acme/blog --option server=work', 'gitlab-ci.work does not exist'],
    ['a token as an option', '--option project=acme/blog --option token=planted', 'Credentials stay on the members'],
    ['the import of drift', '--option project=acme/blog --drift import', 'GitLab does not return secrets'],
  ])('%s is refused', async (_mistake, flags, problem) => {
    const refusal = await refusalOf(`mirror create other --to gitlab-ci --scope shop/ci ${flags}`);
    expect(refusal).toContain(problem);
    expect(refusal).not.toContain('planted');
  });

  test('a mirror of plain variables can import drift, and no mirror can write files beside the tokens', async () => {
    await admin.run(
      'mirror create plain --to gitlab-ci --option project=acme/shop --option scope=qa --prefix none/ --drift import --variables plain',
    );
    expect(await refusalOf('mirror update plain --option plain_as=secret')).toContain('does not return secrets');
    expect(await refusalOf(`mirror create files --scope / --file ${tokensDir}`)).toContain('the tokens of mirrors');
  });

  test('a writer hears at the write which variables the platform refuses, also in a dependent', async () => {
    const output = await lea.output('set shop/ci --secret SHORT=abc db.url=long-enough GOOD=long-enough');
    expect(output).toMatch(/will not deliver SHORT of shop\/ci: GitLab masks/);
    expect(output).toMatch(/will not deliver db.url of shop\/ci: GitLab does not accept the name/);
    expect(output).not.toContain('GOOD');
    await admin.runAll(
      'unset shop/ci SHORT db.url',
      'create shop/base',
      'link grant shop/base shop/',
      'link parents shop/ci shop/base',
    );
    expect(await admin.output('set shop/base --secret PIN=1234 --dry-run')).toContain('will not deliver PIN of shop/ci');
  });

  test('a warning tells nothing about a secret that the writer may not reveal', async () => {
    await admin.runAll('mirror pause ci', 'set shop/ci --secret PIN=1234');
    const { modifyRevision } = (await cluster.client.environments.get('shop/ci')).environment;
    await admin.run('set shop/ci --secret PIN=long-enough');
    const rollback = `rollback shop/ci ${modifyRevision}`;
    expect(await admin.output(`${rollback} --dry-run`)).toContain('will not deliver PIN');
    expect(await lea.output(`${rollback} --yes`)).not.toContain('will not deliver');
    await admin.runAll('unset shop/ci PIN', 'mirror resume ci');
  });

  test('a prefix that selects several environments is refused, unless the names contain the environment', async () => {
    await admin.runAll('create blog/dev A=1', 'create blog/prod A=2');
    const create = 'mirror create blog --to gitlab-ci --option project=acme/blog --prefix blog/';
    expect(await refusalOf(create)).toContain('selects both blog/dev and blog/prod');
    expect(await refusalOf('mirror update ci --prefix blog/')).toContain('selects both');
    await admin.run(`${create} --name-template {environment}__{variable}`);
    await admin.run('mirror delete blog --abandon --yes');
  });

  test('the status and doctor name an expired token, a new one needs no restart, and no file of the member has it', async () => {
    await admin.run('mirror wait ci');
    fake.token = 'planted-token';
    await admin.attempt('cloud sync push --mirrors ci');
    await admin.waitFor('mirror status ci', 'the token has expired');
    expect(await admin.output('doctor', { exitCode: 1 })).toContain('the token has expired');
    writeToken('planted-token');
    await admin.run('set shop/ci LEVEL=debug --wait mirrored');
    expect(values()['LEVEL']).toBe('debug');
    expect(filesContaining(cluster.folder, 'planted-token')).toEqual([]);
  });
});

test('a new name that GitHub cannot tell from an existing one gets a warning', async () => {
  const { cluster: own, target: repository } = await usePlatformCluster(github);
  await own.admin.runAll('create shop/ci http_proxy=a', `mirror create ci ${repository} --scope shop/ci`);
  expect(await own.admin.output('set shop/ci HTTP_PROXY=a EMPTY= --dry-run')).toMatch(
    /accepts no empty variable[^]*have the same name/,
  );
});

describe('a server secret', () => {
  const token = 'planted-stored-token';
  const store = (flags = '', stdin = token) =>
    admin.output(`server-secret set gitlab-ci.default ${flags}`, { stdin, hides: token });

  test('the server secret wins over the file, and a failed mirror continues as soon as its token is right', async () => {
    expect(await store(`--field url=${fake.url}`, 'expired')).toContain('default/ci');
    await admin.run('set shop/ci STORED=yes');
    await admin.waitFor('mirror status ci', "Replace it with 'env-cli server-secret set gitlab-ci.default'");
    expect((await admin.attempt('doctor')).stdout).toContain('server-secret set gitlab-ci.default');
    fake.token = token;
    // The address stays, although the command does not name it.
    expect(await store()).toContain(`url=${fake.url}`);
    await until(() => values()['STORED'] === 'yes');
  });

  test.each([
    ['a token as a field', `gitlab-ci.default --field token=${token}`, 'other users can see arguments'],
    ['a token without a field', `gitlab-ci.default --field ${token}`, 'The fields are token, url, ca'],
    ['a token as an argument', `gitlab-ci.default ${token}`, 'takes only a name'],
    ['a token as the name', token, 'must be KIND.ACCOUNT'],
    ['a missing address', 'consul.default', 'needs --field url='],
    ['an empty input', 'gitlab-ci.default', 'fields.token: is required'],
  ])('set refuses %s', async (_mistake, words, problem) => {
    expect(await refusalOf(`server-secret set ${words}`, admin.with({ hides: token }))).toContain(problem);
  });

  test('the key of a cloud comes from the JSON of its program, and a terminal asks for the ID of a new one', async () => {
    const stdin = `\uFEFF${JSON.stringify({ AccessKey: { AccessKeyId: 'AKIAIOSFODNN7EXAMPL1', SecretAccessKey: token } })}\r\n`;
    expect(await admin.output('server-secret set aws.default', { stdin, hides: token })).toContain('=AKIAIOSFODNN7EXAMPL1');
    const typed = Readable.from(['AKIAIOSFODNN7EXAMPL2\n', token]);
    const terminal = { stdin: typed, stdinIsTerminal: true, stderrIsTerminal: true, hides: token };
    expect(await admin.output('server-secret set aws.default', terminal)).toMatch(
      /\[AKIAIOSFODNN7EXAMPL1\].*=AKIAIOSFODNN7EXAMPL2/s,
    );
    await admin.run('server-secret delete aws.default');
  });

  test('a maintainer can neither see nor change a server secret, and no option of a mirror names an address', async () => {
    for (const line of ['list', 'set gitlab-ci.default', 'delete gitlab-ci.default --force'])
      expect(await refusalOf(`server-secret ${line}`, bob)).toContain('administer');
    expect(await refusalOf(`mirror update ci --option url=${fake.url}/other`, bob)).toContain('url');
    for (const line of ['mirror list -o json', 'mirror status ci -o json', 'mirror plan ci', 'cloud list --mirror ci'])
      await bob.attempt(line, { hides: token });
  });

  test('a redirect does not send the token to another host', async () => {
    const other = await gitlab.start();
    atEnd(() => other.close());
    fake.intercept = ({ path }) => ({ status: 307, headers: { location: `${other.url}${path}` } });
    atEnd(() => void (fake.intercept = null));
    expect((await bob.attempt('mirror test ci', { hides: token })).output).toContain('the server secret gitlab-ci.default');
    expect(other.requests).toEqual([]);
  });

  test('delete names the mirrors that use the server secret, and they then read the file again', async () => {
    expect(await admin.output('server-secret list', { hides: token })).toMatch(/gitlab-ci\.default +admin .*default\/ci/);
    expect(await refusalOf('server-secret delete gitlab-ci.default')).toMatch(/used by the mirrors? default\/ci.*--force/s);
    expect(await admin.output('server-secret delete gitlab-ci.default --force')).toContain('default/ci');
    writeToken((fake.token = 'token-of-the-file'));
    await admin.run('set shop/ci STORED=no');
    await until(() => values()['STORED'] === 'no');
    const records = await admin.output('audit search --verb operate -o json', { hides: token });
    expect(records).toContain(`set server secret gitlab-ci.default for ${fake.url}`);
    expect(records).toContain('delete server secret gitlab-ci.default');
  });
});
