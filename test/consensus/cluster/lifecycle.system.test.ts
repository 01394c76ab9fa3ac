import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { EnvCliError, type Environment } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { afterEach, describe, expect, jest, test } from '@jest/globals';

import { Environments } from '../../../libs/clients/client/src/environments/environments.ts';
import { Mirrors } from '../../../libs/clients/client/src/mirrors/mirrors.ts';
import { environmentYaml } from '../../operator/gitops/manifests.ts';
import { useCluster } from '../../kit/cluster.ts';
import type { UserOptions } from '../../kit/user.ts';

const inTwoDays = { now: () => new Date(Date.now() + 2 * 86_400_000) };
const { admin, as, folder } = await useCluster({
  access: true,
  admin: 'root',
  users: { dev: [], kim: [], lea: ['developer guarded/'] },
});
const { attempt, runAll: given } = admin;

/** The data and the messages of a command that must succeed, with single spaces between columns. */
const output = async (command: string, user = 'root', options?: UserOptions): Promise<string> =>
  (await as(user).output(command, options)).replaceAll(/ +/g, ' ');

const revision = async (): Promise<number> => (JSON.parse(await output('list none/ -o json')) as { revision: number }).revision;

/** The exit code and the message of a command that must change nothing. */
async function refusal(command: string, user = 'root'): Promise<string> {
  const before = await revision();
  const { exitCode, stderr } = await as(user).attempt(command);
  expect(await revision()).toBe(before);
  return `${exitCode} ${stderr}`;
}

async function read(name: string): Promise<Environment> {
  return JSON.parse((await attempt(`list ${name} --reveal -o jsonl`)).stdout.split('\n')[0]!) as Environment;
}

const valuesOf = async (name: string): Promise<Record<string, string | null>> =>
  Object.fromEntries((await read(name)).variables.map((each) => [each.name, each.value]));

const withoutRevisions = ({ variables, labels, description, links }: Environment) => ({
  variables: variables.map(({ modifyRevision: _revision, ...rest }) => rest),
  labels,
  description,
  links,
});

/** Runs commands of another client between the reads and the write of the next verb. */
function beforeNextWrite(...commands: readonly string[]): void {
  jest.spyOn(Environments.prototype, 'write').mockImplementationOnce(async function (this: Environments, ...args) {
    await given(...commands);
    return await this.write(...args);
  });
}

afterEach(() => void jest.restoreAllMocks());

test('the commands of docs/environments/lifecycle.md work in their order', async () => {
  const commands = readFileSync('docs/environments/lifecycle.md', 'utf8').matchAll(/^env-cli ([^#\n]*)/gm);
  let text = '';
  for (const [, command] of commands) text += await output(command!);
  expect(text).toMatch(/DB of shop\/base is now DB_HOST, at revision 4.\nAlso updated: shop\/dev.\n/);
  expect(text).toMatch(/NAME REVISION DELETED BY\nshop\/base 5 \S+ \S+ root\nshop\/dev 8 \S+ \S+ root\n/);
  expect(text).toMatch(
    /ENDS LABELS\npr\/412\/api .*Z expiry\/time=\d{8}T\d{6}Z\n[^]*has deleted 1 environment in pr\/412\/[^]*No environment with the prefix 'pr\/' has expired/,
  );
  expect(await valuesOf('shop/dev')).toEqual({ DB_HOST: 'db.local', TIMEOUT: '5s', URL: 'postgres://db.local/shop' });
});

const refusals = async (user?: string): Promise<string[]> => [
  await refusal('rename c/base A B', user),
  await refusal('move c/base c/new', user),
];
const twice = (message: RegExp): unknown[] => [expect.stringMatching(message), expect.stringMatching(message)];

describe('rename', () => {
  test('a rename keeps all properties, and updates overrides, references and link grants in one revision', async () => {
    await given(
      'create a/base KEY=11 --secret --type number --comment why --expires 2031-01-01',
      "set a/base --template 'URL=$${KEY}/${KEY|url}' --expires 2032-01-01",
      'link grant a/base a/',
      'link grant a/base x/ --only KEY,URL',
      'create a/child --parents a/base',
      'set a/child KEY=22 --no-secret',
      'link grant a/child a/',
      'link grant a/child x/ --only KEY',
      "create a/grandchild --parents a/child --template 'OWN=<${KEY}>'",
      "create x/base KEY=own --template 'A=${a/base:KEY}${KEY}' --template 'B=${a/base:URL}'",
      "create x/child --template 'A=${a/child:KEY}'",
    );
    const names = ['a/base', 'a/child', 'a/grandchild', 'x/base', 'x/child'];
    const results = async (): Promise<unknown[]> =>
      (await Promise.all(names.map(read))).map(({ variables }) =>
        variables.map(({ value, secret, type, comment, expireTime, origin }) => ({
          value,
          secret,
          type,
          comment,
          expireTime,
          origin,
        })),
      );
    const [before, start] = [await results(), await revision()];
    expect(await refusal('rename a/base KEY KEY2 --dry-run')).toMatch(/^0 [^]*Nothing was written/);
    await output("rename a/base KEY KEY2 --reason 'new SDK'");
    expect([await results(), await revision()]).toEqual([before, start + 1]);
    expect(Object.keys(await valuesOf('a/grandchild'))).toEqual(['KEY2', 'OWN', 'URL']);
    expect((await read('x/base')).variables[0]!.template!.text).toBe('${a/base:KEY2}${KEY}');
    expect((await read('a/child')).links!.grants).toContainEqual({ scope: 'x/', variables: ['KEY2'] });
    expect(await output('history a/base --limit 1')).toContain('renamed from KEY: new SDK');
  });

  test('a rename is refused if it would replace, lose or expose a value', async () => {
    await given(
      'create b/base A=1 B=2 C=3',
      'create b/other C=4',
      'link grant b/base b/',
      'link grant b/other b/',
      'link grant b/base y/ --only FUTURE',
      'create b/child OWN=1 B=5 --parents b/base,b/other',
    );
    for (const [command, message] of [
      ['b/base A B', /^4 .*b\/base already has a variable B/],
      ['b/base A OWN', /^4 .*b\/child already has a variable OWN/],
      ['b/base A FUTURE', /^1 .*grants FUTURE to y\//],
      ['b/base C D', /^1 .*child b\/child also has C from b\/other/],
      ['b/child B D', /^1 .*'env-cli rename b\/base B D'/],
      ['b/child A D', /^1 .*'env-cli rename b\/base A D'/],
      ['b/base NONE D', /^3 /],
      ['b/none A D', /^3 /],
      ['b/base A 1}', /^1 .*must start with a letter/],
      ['b/base A D --freeze', /^2 .*Remove --freeze/],
      ['b/base A D --if-revision 1', /^4 .*not 1/],
    ] as const)
      expect(await refusal(`rename ${command}`)).toMatch(message);
  });

  test('a dependent that is hidden, read-only, temporary or frozen prevents a rename and a move', async () => {
    await given(
      'create c/base A=1',
      'link grant c/base /',
      'create z/child A=2 --parents c/base',
      'access grant dev developer c/',
    );
    expect(await refusals('dev')).toEqual(twice(/^1 .*1 dependent that you cannot see/));
    await given('access grant dev maintainer c/');
    expect(await refusals('dev')).toEqual(twice(/^1 (?!.*--freeze).*z\/child/));
    await given('access grant dev viewer z/');
    expect(await refusals('dev')).toEqual(twice(/^1 .*write.*z\/child/));
    await given('set z/child A=3 --for 1h');
    expect(await refusals()).toEqual(twice(/^1 .*A in z\/child is temporary/));
    await given('link grant c/base c/', 'link revoke c/base /');
    expect(await refusals()).toEqual(twice(/^1 .*z\/child is frozen/));
  });

  test('a change between the read and the write refuses the write, and a new override is reported', async () => {
    await given('create d/base A=1', 'link grant d/base d/', 'create d/child --parents d/base');
    beforeNextWrite('set d/child A=2');
    expect(await attempt('rename d/base A B')).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('d/child has changed'),
    });
    beforeNextWrite("create d/late --template 'U=${d/base:A}'");
    expect((await attempt('rename d/base A B')).stderr).toMatch(/nothing was changed, because a dependent would fail.*d\/late/);
    beforeNextWrite('create d/later --parents d/base');
    expect((await attempt('move d/base d/new')).stderr).toMatch(/nothing was changed, because a dependent would fail.*d\/later/);
    beforeNextWrite('create d/last A=3 --parents d/base');
    expect(await output('rename d/base A B')).toContain('d/last became a child meanwhile');
  });
});

describe('move', () => {
  test('a move keeps the whole definition, and redirects the links in both directions', async () => {
    await given(
      'create e/root KEY=zebra OPEN=1 --secret',
      'create e/db HOST=h OTHER=o',
      'link grant e/root e/',
      'link grant e/db e/old --only HOST',
      'link grant e/db e/kid --only HOST',
      "create e/old --parents e/root --label team=e --description text --template 'URL=${e/db:HOST}/${KEY}'",
      'set e/old OPEN=2 --no-secret',
      'set e/old TOKEN=tiger --secret --comment why --expires 2031-01-01',
      'link grant e/old e/',
      'create e/kid --parents e/root,e/old',
      "create e/user --template 'T=${e/old:TOKEN|url}!'",
    );
    const before = withoutRevisions(await read('e/old'));
    expect(await refusal('move e/old e/db')).toMatch(/^4 .*e\/db already exists/);
    expect(await refusal('move e/old elsewhere/new')).toMatch(/^1 .*link grant e\/root elsewhere\/new/);
    expect(await output('move e/old e/new')).toContain('Also updated: e/kid, e/user, e/db.');
    expect(withoutRevisions(await read('e/new'))).toEqual(before);
    expect((await read('e/kid')).links!.parents).toEqual(['e/root', 'e/new']);
    expect((await read('e/user')).variables).toMatchObject([{ value: 'tiger!', secret: true, template: { secret: false } }]);
    expect((await read('e/db')).links!.grants.map(({ scope }) => scope)).toEqual(['e/kid', 'e/new']);
    expect(await output('history e/new')).toMatch(/moved from e\/old\n/);
    expect((await attempt('get e/old')).exitCode).toBe(3);
  });

  test('a caller without the right grant can move an environment whose source has granted the new name', async () => {
    await given(
      'create f-source A=1',
      'link grant f-source f/old',
      'create f/old --parents f-source',
      'access grant dev maintainer f/',
    );
    expect(await refusal('move f/old f/new', 'dev')).toMatch(/^1 .*link grant f-source f\/new/);
    await given('link grant f-source f/new');
    await output('move f/old f/new', 'dev');
    expect(await valuesOf('f/new')).toEqual({ A: '1' });
  });

  test('each verb reaches a mirror, and a move names what matches only one of the names', async () => {
    const target = join(folder, 'mirror');
    const file = (name: string): unknown =>
      existsSync(join(target, `${name}.json`)) ? JSON.parse(readFileSync(join(target, `${name}.json`), 'utf8')) : null;
    await given(
      'create g/one A=1 --label tier=prod --delete-after 1d',
      'access grant dev viewer g/one',
      `mirror create files --file ${target} --format json --prefix g/ --selector tier=prod --delete-brake 100`,
      `mirror create others --file ${target}-others --prefix g/ --selector tier=test`,
    );
    const start = await revision();
    expect(await output('rename g/one A B --wait mirrored')).toContain(
      'These replace A by B at their targets: the mirror files.',
    );
    expect(file('g/one')).toEqual({ B: '1' });
    await output(`rollback g/one ${start} A --wait mirrored`);
    expect(await output('move g/one guarded/one --dry-run')).toContain(
      'These match g/one, but not guarded/one: the mirror files, the grant of viewer to dev for g/one.\n' +
        'These match guarded/one, but not g/one: the grant of developer to lea for guarded/.\n',
    );
    await output('move g/one g/two --wait mirrored');
    expect([file('g/one'), file('g/two')]).toEqual([null, { A: '1', B: '1' }]);
    await output('delete --expired g/ --yes --wait mirrored', 'root', inTwoDays);
    expect(file('g/two')).toBeNull();
    await output('undelete g/two --wait mirrored');
    expect(file('g/two')).toEqual({ A: '1', B: '1' });
  });
});

const fail = (): never => {
  throw new EnvCliError({ reason: 'DEADLINE_EXCEEDED', message: 'no response' });
};

test('a move needs the list of mirrors', async () => {
  await given('create unread/one A=1');
  jest.spyOn(Mirrors.prototype, 'list').mockImplementation(fail);
  expect(await refusal('move unread/one unread/two')).toMatch(/^5 /);
});

test('under a protection, each verb needs a request or an emergency, and nothing expires', async () => {
  await given('create guarded/a A=1 --secret --delete-after 1d', 'create guarded/gone', 'delete guarded/gone');
  const start = await revision();
  await given('access grant dev maintainer guarded/', 'protect guarded/ --approvers lea --authors dev --exempt root');
  expect(await refusal('set guarded/a --delete-after 1d')).toMatch(/^1 .*cannot expire, because it is protected/);
  expect(await output('delete --expired guarded/ --yes', 'root', inTwoDays)).toBe('guarded/a stays: it is protected\n');
  for (const command of [
    'rename guarded/a A B',
    `rollback guarded/a ${start} A`,
    'move guarded/a guarded/b',
    'undelete guarded/gone',
  ]) {
    expect(await refusal(command, 'dev')).toContain(`env-cli ${command} --request`);
    const number = /^request (\d+)/.exec(await output(`${command} --request`, 'dev'))![1]!;
    expect(await output(`request approve ${number} --yes`, 'lea')).toContain('was applied');
  }
  expect([await valuesOf('guarded/b'), await valuesOf('guarded/gone')]).toEqual([{ A: '1', B: '1' }, {}]);
  await output('set guarded/b C=1 --request', 'dev');
  const proposed = /`env-cli (protect .*)`/.exec(await refusal("move guarded/b free/b --emergency 'an outage'"))![1]!;
  const protection = await output(proposed);
  expect(protection).toMatch(/^The name free\/b is not in use yet\. .* or moved there\.$/m);
  expect(protection).not.toContain('free/b/');
  expect(await output("move guarded/b free/b --emergency 'an outage'")).toMatch(
    /but not free\/b: .*the protection of guarded\/[^]*open requests/,
  );
  expect(await output('history free/b')).toContain('moved from guarded/b: an outage');
  expect(await output('audit search --environment free/b')).toContain('--environment guarded/b');
  await given("rename free/b B D --emergency 'an outage'", 'set free/b A=2 D=2');
  expect(await output('redact free/b A --yes')).toContain('env-cli redact guarded/b A');
  expect(await output('redact free/b D --yes')).toContain('env-cli redact free/b B');
  expect(await output('protect free --self-approval')).toContain(
    'free is a folder. To protect all environments below it, write free/.',
  );
});

test('a rename and a move change nothing if the dependents do not fit into one write', async () => {
  await given('create k/base A=1', 'link grant k/base k/');
  for (const group of ['a', 'b', 'c', 'd', 'e']) {
    const children = Array.from({ length: 30 }, (_, at) => environmentYaml(`k/${group}${at}`, {}, { parents: ['k/base'] }));
    await output('apply -f -', 'root', { stdin: children.join('') });
  }
  for (const command of ['rename k/base A B', 'move k/base k/new'])
    expect(await refusal(command)).toMatch(/^1 .*do not fit into one write/);
});

describe('restoring', () => {
  test('the rollback of variables restores a value, a template and an absence, and keeps secret marks', async () => {
    await given("create h/one PLAIN=1 LATER=old KEPT=1 --template 'T=${KEPT}'", 'access grant dev editor h/');
    const start = await revision();
    await given('set h/one PLAIN=2 KEPT=2 T=3 NEW=4 --type number --expires 2031-01-01', 'set h/one LATER=new --secret');
    await output(`rollback h/one ${start} PLAIN NEW`, 'dev');
    expect(await refusal(`rollback h/one ${start} LATER`, 'dev')).toMatch(/^1 .*reveal/);
    expect(await refusal(`rollback h/one ${start} TYPO`)).toMatch(/^3 /);
    expect(await output(`rollback h/one ${start} LATER T`)).toContain(`LATER was plain at revision ${start}, and stays a secret`);
    const { variables } = await read('h/one');
    expect(variables).toMatchObject([
      { name: 'KEPT', value: '2' },
      { name: 'LATER', value: 'old', secret: true },
      { name: 'PLAIN', value: '1', type: null, secret: false },
      { name: 'T', value: '2', template: { text: '${KEPT}' } },
    ]);
    expect(variables.filter(({ expireTime }) => expireTime)).toHaveLength(1);
    expect(await output(`rollback h/one ${start} PLAIN T`)).toContain('Nothing was changed');
  });

  test('a redacted variable cannot be restored, but another one of its revision can', async () => {
    await given('create h/two LEAKED=1 OTHER=1 --secret');
    const start = await revision();
    await given('set h/two LEAKED=2 OTHER=2', 'redact h/two LEAKED --yes');
    expect(await refusal(`rollback h/two ${start} LEAKED`)).toMatch(/^1 .*redacted/);
    await output(`rollback h/two ${start} OTHER`);
    expect(await valuesOf('h/two')).toEqual({ LEAKED: '2', OTHER: '1' });
  });

  test('undelete restores the last state, and names the link grants and the expiry', async () => {
    await given('create i/one A=1 --secret --delete-after 1d', 'link grant i/one i/ --only A');
    expect(await refusal('undelete i/one')).toMatch(/^4 .*exists/);
    expect(await refusal('undelete i/none')).toMatch(/^3 /);
    await given('delete i/one');
    expect(await output('undelete i/one')).toMatch(/'env-cli link grant i\/one i\/ --only A'[^]*This state of i\/one expires at/);
    expect(await valuesOf('i/one')).toEqual({ A: '1' });
    expect(await output('list i/ --deleted')).toContain('has no deleted environment');
  });
});

test('delete --expired asks first, deletes dependents before sources, and keeps what is in use or was extended', async () => {
  await given(
    ...['a-source', 'b-used', 'extended', 'forever'].map((name) => `create j/${name} A=1 --delete-after 1d`),
    'link grant j/a-source j/',
    'link grant j/b-used j/',
    'create j/child --parents j/a-source --delete-after 1d',
    'create j/user --parents j/b-used',
    'copy j/extended j/copy',
  );
  const start = await revision();
  await given('set j/extended --delete-after 3d', 'set j/forever --delete-after never');
  const lines = 'j/child was deleted\nj/a-source was deleted\nj/b-used stays: it is a source of j/user\n';
  expect(await attempt('delete --expired j/', inTwoDays)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('add --yes'),
  });
  expect(await output('delete --expired j/ --dry-run', 'root', inTwoDays)).toContain(lines.replaceAll('was', 'would be'));
  const terminal = { stdin: 'y\n', stdinIsTerminal: true, stderrIsTerminal: true };
  expect((await attempt('delete --expired j/', { ...inTwoDays, ...terminal })).stdout).toBe(lines);
  expect(await output(`rollback j/forever ${start}`)).toContain('This state of j/forever expires at');
  await given('create j/wrong --label expiry/time=20270230T000000Z', 'access grant dev viewer j/');
  const { exitCode, stdout } = await as('dev').attempt('delete --expired j/ --yes -o json', inTwoDays);
  expect([exitCode, (JSON.parse(stdout) as { environments: unknown }).environments]).toMatchObject([
    1,
    [{ environment: 'j/wrong', state: 'failed' }, { state: 'kept' }, { environment: 'j/forever', state: 'failed' }],
  ]);
});

describe('environments for pull requests', () => {
  const push = 'create pr/1/api A=1 --parents q/dev --if-absent --delete-after';

  test('a refusal names all link grants in one command, and only a maintainer can add them to the write', async () => {
    await given('create q/db HOST=h PORT=1', 'create q/base --template URL=${q/db:HOST} --grant-links');
    await given('create q/dev --parents q/base --grant-links', 'access grant dev developer pr/', 'access grant dev viewer q/');
    const command = 'link grant q/dev,q/base,q/db:HOST pr/1/api';
    expect(await refusal(`${push} 7d`, 'dev')).toContain(`'env-cli ${command}'. If you are one, add --grant-links`);
    expect(await refusal(`${push} 7d --grant-links`, 'dev')).toMatch(/^1 .*grant/);
    await given('link grant q/db pr/2 --only PORT');
    const before = await revision();
    expect(await output('create pr/2 --parents q/dev --grant-links')).toContain('q/db is granted to pr/2');
    expect([await revision(), (await read('q/db')).links?.grants]).toEqual([
      before + 1,
      expect.arrayContaining([{ scope: 'pr/2', variables: ['HOST', 'PORT'] }]),
    ]);
    await given(command);
  });

  test('a push can be repeated, and moves only the time of an environment that has one and the same parents', async () => {
    expect(await output(`${push} 7d`, 'dev')).toMatch(/was created .* the cluster then deletes it/);
    await given('set pr/1/api A=2');
    const first = (await read('pr/1/api')).labels['expiry/time']!;
    expect(await output(`${push} 8d`, 'dev')).toContain('already exists, and keeps its content. It expires at');
    expect([(await read('pr/1/api')).labels['expiry/time']! > first, await valuesOf('pr/1/api')]).toEqual([
      true,
      { A: '2', URL: 'h' },
    ]);
    expect(await output('get pr/1/api')).toMatch(/expires at .*, set by dev. The cluster then deletes it/);
    expect(await refusal('create pr/1/api --parents q/base --if-absent --delete-after 0s', 'dev')).toMatch(/^4 .*other parents/);
    expect(await refusal('create pr/2 B=1 --if-absent --delete-after 0s', 'dev')).toMatch(
      /^0 [^]*has no time of deletion, and gets none/,
    );
    const [existing, absent] = [
      await refusal('create q/dev --if-absent', 'lea'),
      await refusal('create q/new --if-absent', 'lea'),
    ];
    expect(absent.replaceAll('q/new', 'q/dev')).toBe(existing);
  });

  test('the leader deletes an environment also at a mirror, and doctor and list name what it does not delete', async () => {
    const target = join(folder, 'pr-mirror');
    await given(
      `mirror create pr --file ${target} --format json --scope pr/1/ --delete-brake 100`,
      'set pr/1/api B=1 --wait mirrored',
    );
    expect(existsSync(join(target, 'pr/1/api.json'))).toBe(true);
    await output(`${push} 0s`, 'dev');
    await until(() => !existsSync(join(target, 'pr/1/api.json')));
    expect(await output('audit search --verb delete --who dev')).toMatch(/pr\/1\/api/);
    expect(await output('undelete pr/1/api')).toContain('The cluster does not delete it');
    expect(await output('list pr/1/')).toContain('(inactive)');
    expect((await attempt('doctor -o json')).stdout).toMatch(/pr\/1\/api: expired at .*its time is only a label/);
  });

  test('a folder is deleted in one write or not at all, without what is hidden or new', async () => {
    await given(
      'create pr/1/web',
      'link grant pr/1/web /',
      'create pr/1/job --parents pr/1/web',
      'create pr/10 --parents pr/1/web',
    );
    expect(await refusal('delete pr/1/', 'dev')).toMatch(/pr\/1\/api, pr\/1\/job, pr\/1\/web[^]*add --yes/);
    expect(await refusal('delete / --yes')).toMatch(/^2 /);
    expect(await refusal('delete pr/1/ --yes', 'dev')).toContain('pr/10 inherits from pr/1/web');
    await given('link parents pr/10 --none --yes', 'create pr/1/safe', 'protect pr/1/safe --approvers lea --authors dev');
    expect(await refusal('delete pr/1/ --yes', 'dev')).toContain('pr/1/safe is protected');
    await given('unprotect pr/1/safe --yes', 'access grant kim editor pr/1/safe');
    expect(await output('delete pr/1/ --yes', 'kim')).toMatch(
      /^You can list only a part[^]* 1 environment in pr\/1\/: pr\/1\/safe\.\n$/,
    );
    const { environments } = await admin.client();
    expect(await environments.deleteFolder('pr/1/', { dryRun: true })).toMatchObject({ deleted: [] });
    beforeNextWrite('set pr/1/job C=1');
    expect((await attempt('delete pr/1/ --yes')).exitCode).toBe(4);
    const before = await revision();
    beforeNextWrite('create pr/1/new');
    expect(await output('delete pr/1/ --yes')).toContain('created meanwhile, and stay: pr/1/new');
    expect([await revision(), await output('list pr/1 --names')]).toEqual([before + 2, 'pr/1/new\npr/10\n']);
    expect(await environments.deleteFolder('pr/1/')).toMatchObject({ deleted: ['pr/1/new'] });
    expect(await refusal('delete pr/9/ --yes')).toMatch(/^0 Nothing was deleted/);
  });
});

test('list --deleted shows only what the caller can read, and ends with a compaction', async () => {
  await given('create guarded-not/x', 'delete guarded-not/x');
  expect(await output('list --deleted --names', 'lea')).toBe('guarded/a\nguarded/b\n');
  await given(`cluster compact ${await revision()} --yes`);
  expect(await output('list --deleted')).toContain('has no deleted environment');
  expect(await refusal('undelete guarded-not/x')).toMatch(/^3 .*compacted/);
});
