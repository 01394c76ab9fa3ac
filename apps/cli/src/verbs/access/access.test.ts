import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { timestampFromDate } from '@bufbuild/protobuf/wkt';
import { AccessMode, ChangeKind, MemberRole } from '@env-cli/wire';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { FakeMember, FakeRefusal } from '../../testing/fake-member.ts';
import { run, type RunResult } from '../../testing/run-program.ts';
import { similarWord } from '../../arguments/similar-word.ts';

const lastTime = timestampFromDate(new Date('2026-11-23T08:00:00Z'));
const admin = { subject: 'root', role: 'admin', namespace: '*', givenBy: 'root' };
const editor = { subject: 'alice', role: 'editor', namespace: 'prod', environments: 'payments/', givenBy: 'root' };
const denial = {
  principal: 'ci',
  verb: 'write',
  namespace: 'prod',
  environment: 'payments/prod',
  dryRun: true,
  count: 2n,
  lastTime,
  granted: false,
};

const notEnforced = (subject: string): string =>
  `Access control is not on, so ${subject} can still do everything. To enforce the grants, run 'env-cli access on'.\n`;

const folder = useFolder();
let member: FakeMember;
let rules: { mode: AccessMode; grants: readonly object[] };
let denials: readonly object[];

beforeAll(async () => {
  member = await FakeMember.start({
    'Access.Show': ({ subject }) => ({
      mode: rules.mode,
      version: 7n,
      grants: rules.grants.filter((grant) => subject === '' || (grant as typeof admin).subject === subject),
    }),
    'Access.Change': () => ({ changed: true }),
    'Access.Tokens': () => ({}),
    'Access.WhoAmI': () => ({ principal: 'root' }),
    'Access.Denials': () => ({ denials }),
    'Environments.List': ({ prefix }) => ({
      environments: ['payments/dev', 'payments/prod'].filter((name) => name.startsWith(prefix)).map((name) => ({ name })),
    }),
    'Cluster.Members': () => ({
      members: [1n, 2n].map((memberId) => ({ memberId, apiAddress: member.address, role: MemberRole.FOLLOWER })),
    }),
  });
});
afterAll(() => {
  member.stop();
});
beforeEach(() => {
  member.requests.length = 0;
  rules = { mode: AccessMode.DRY_RUN, grants: [editor, admin] };
  denials = [];
});

const cli = (line: string, ...more: readonly string[]): Promise<RunResult> =>
  run([...line.split(' '), ...more], { env: { ENV_CLI_ENDPOINT: member.address } });
const changes = (): readonly unknown[] =>
  member.calls.filter(({ method }) => method === 'Access.Change').map(({ request }) => request);

describe('the scope of a grant', () => {
  const cases = [
    // arguments                                        scope in the request
    ['access grant bob viewer /', { namespace: 'default' }],
    ['access grant bob viewer payments/ -n prod', { namespace: 'prod', environments: 'payments/' }],
    ['access grant bob viewer payments/ --all-namespaces', { namespace: '*', environments: 'payments/' }],
    ['access grant bob operator', { namespace: '*' }],
  ] as const;
  test.each(cases)('the request of "%s" has the scope', async (line, scope) => {
    expect(await cli(line)).toMatchObject({ exitCode: 0 });
    expect(changes()).toEqual([{ edits: [{ give: { subject: 'bob', role: line.split(' ')[3], ...scope } }] }]);
  });

  test.each([
    ['access grant bob admin payments/', 'the role admin applies to the whole cluster'],
    ['access grant bob backup -n prod', 'the role backup applies to the whole cluster'],
    ['access grant bob viewer / -n prod --all-namespaces', '--all-namespaces cannot be used with --namespace'],
    ['can-i operate payments/', 'the right operate applies to the whole cluster'],
    ['access grant bob editr', 'Allowed choices are viewer, consumer, editor'],
    ['access grant bob viewer / --target aws/', '--target requires the role maintainer'],
    ['access revoke bob -n prod', 'name the role too'],
    ['access block group:corp/shop', 'not a group or a pattern'],
    ['access remove corp:*', 'not a group or a pattern'],
  ])('"%s" is a usage error', async (line, message) => {
    expect(await cli(line)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(message) });
    expect(member.calls).toEqual([]);
  });
});

describe('empty arguments', () => {
  test.each([
    [['access', 'grant', 'erin', 'consumer', ''], 'the scope is empty'],
    [['access', 'grant', 'erin', 'consumer', ' '], 'the scope is empty'],
    [['access', 'grant', 'erin', 'consumer', '-n', ''], '--namespace'],
    [['access', 'revoke', ''], 'the subject is empty'],
    [['access', 'revoke', '', '--and-made', '--yes'], 'the subject is empty'],
    [['access', 'revoke', 'erin', 'consumer', ''], 'the scope is empty'],
    [['access', 'remove', '', '--yes'], 'the subject is empty'],
    [['mirror', 'create', 'm', '--file', '/srv', '--prefix', ''], '--prefix is empty'],
    [['mirror', 'create', 'm', '--file', '/srv', '-l', ''], '--selector is empty'],
    [['mirror', 'update', 'm', '--prefix', ''], 'use --scope /'],
    [['mirror', 'retry', 'm', ''], 'the environment is empty'],
  ])('the empty argument in %j does not mean all', async ([verb, ...rest], message) => {
    expect(await cli(verb!, ...rest)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(message) });
    expect(member.calls).toEqual([]);
  });

  test.each([
    ['environments:', 'environments is blank'],
    ['environments: ""', 'environments is blank'],
    ['environments: " "', 'environments is blank'],
    ['environments: ~', 'environments is blank'],
    ['namespace:', 'namespace is blank'],
    ['until:', 'until is blank'],
  ])('a grant with the line %j is refused with its line', async (line, message) => {
    const file = join(folder, 'blank.yaml');
    writeFileSync(file, `grants:\n  - subject: bob\n    role: consumer\n    ${line}\n`);
    expect(await cli('access apply', file)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(`line 4: ${message}`) });
    expect(member.calls).toEqual([]);
  });

  test('a file without grants does not prune all grants', async () => {
    const file = join(folder, 'none.yaml');
    writeFileSync(file, 'grants: []\n');
    expect(await cli('access apply --prune', file)).toMatchObject({ exitCode: 1 });
    expect(member.calls).toEqual([]);
  });
});

describe('the command that access denials proposes', () => {
  test.each([
    ['shell text in a name', { environment: 'x;touch pwned;' }],
    ['a substitution in a name', { environment: '$(id)' }],
    ['an option as a name', { environment: '--all-namespaces' }],
    ['the environments of all namespaces', { verb: 'grant', namespace: '*', environment: '' }],
    ['the right administer', { verb: 'administer', namespace: '*', environment: '' }],
  ])('no command is proposed for a denial with %s', async (_what, fields) => {
    denials = [{ ...denial, ...fields }];
    expect(await cli('access denials')).toMatchObject({ exitCode: 0, stderr: '' });
    expect((await cli('access on')).stderr).not.toContain('env-cli access grant');
  });

  test('a principal with special characters is quoted', async () => {
    denials = [{ ...denial, principal: 'corp:~bob' }];
    expect((await cli('access denials')).stderr).toContain(`'env-cli access grant "corp:~bob" editor payments/prod -n prod'`);
  });
});

test('a group with a space in a file equals its stored grant, so that --prune keeps it', async () => {
  rules = { ...rules, grants: [{ subject: 'group:corp/Shop%20Team', role: 'viewer', namespace: 'default' }] };
  const file = join(folder, 'group.yaml');
  writeFileSync(file, 'grants:\n  - subject: group:corp/Shop Team\n    role: viewer\n');
  expect(await cli('access apply --prune', file)).toMatchObject({ exitCode: 0 });
  expect(changes()).toEqual([]);
});

test.each(['access revoke corp:carol', 'can-i write payments/prod --as corp:carol'])(
  '"%s" says that it did not check groups',
  async (line) => {
    member.handlers['Access.CanI'] = () => ({ allowed: false, mode: AccessMode.ON });
    expect((await cli(line)).stderr).toContain('Grants to groups were not checked');
  },
);

test('access remove lists the tokens that services created', async () => {
  const token = {
    id: 't2',
    namespace: 'default',
    service: 'shop/api',
    createdBy: 'service:default/shop/tmp',
    expireTime: lastTime,
    createTime: lastTime,
  };
  Object.assign(member.handlers, { 'Access.Issuers': () => ({}), 'Access.Tokens': () => ({ tokens: [token] }) });
  const { stdout } = await cli('access remove corp:carl');
  member.handlers['Access.Tokens'] = () => ({});
  expect(stdout).toContain('review  token t2 of service:default/shop/api');
});

describe('grant', () => {
  test('a grant can have an end, a reason and targets', async () => {
    const { stderr } = await cli(
      'access grant alice maintainer payments/ -n prod --for 2h --target aws-ssm/ --target file/srv',
      '--reason',
      'a b',
    );
    const give = {
      subject: 'alice',
      role: 'maintainer',
      namespace: 'prod',
      environments: 'payments/',
      targets: ['aws-ssm/', 'file/srv'],
      expireTime: '2026-11-23T10:02:00Z',
    };
    expect(changes()).toEqual([{ edits: [{ give }], reason: 'a b' }]);
    expect(stderr).toBe('alice now has the role maintainer for payments/ in namespace prod until 2026-11-23 10:02:00Z.\n');
  });

  test.each([
    [
      'access grant alcie viewer /',
      [editor, { ...editor, subject: 'alcie' }],
      "If you meant alice, run 'env-cli access revoke alcie'.",
    ],
    ['access grant bob viewer payments', [], "To include them, run 'env-cli access grant bob viewer payments/'."],
    ['access grant bob viewer shop/', [], 'Namespace default has no environment below shop/ yet.'],
  ])('"%s" succeeds with a hint at a probable typing error', async (line, grants, hint) => {
    rules = { ...rules, grants };
    expect(await cli(line)).toMatchObject({ exitCode: 0, stderr: expect.stringContaining(hint) });
  });
});

describe('revoke', () => {
  test('the message for a revoked grant does not name its end, which would read as the end of the revocation', async () => {
    rules = { ...rules, grants: [{ ...editor, expireTime: { seconds: 4_000_000_000n } }, admin] };
    expect((await cli('access revoke alice')).stderr).toContain(
      'alice no longer has the role editor for payments/ in namespace prod.\n',
    );
  });

  test('all grants of a subject are revoked without a role, and one with a role', async () => {
    const other = { ...editor, role: 'viewer', environments: '' };
    rules = { ...rules, grants: [editor, other, admin] };
    expect((await cli('access revoke alice')).stderr).toBe(
      'alice no longer has the role editor for payments/ in namespace prod.\n' +
        'alice no longer has the role viewer for all environments in namespace prod.\n' +
        notEnforced('alice'),
    );
    await cli('access revoke alice viewer -n prod');
    expect(changes()).toMatchObject([{ edits: [{ revoke: {} }, { revoke: {} }] }, { edits: [{ revoke: { role: 'viewer' } }] }]);
  });

  test.each([
    ['access revoke alcie', 'alcie has no grants that you can see. Did you mean alice?'],
    ['access revoke zoe', "zoe has no grants that you can see. To list all grants, run 'env-cli access status'."],
    [
      'access revoke alice editor -n prod',
      'alice has no grant editor for all environments in namespace prod. It has: editor for payments/ in namespace prod.',
    ],
  ])('"%s" finds no grant and says which ones exist', async (line, message) => {
    expect(await cli(line)).toEqual({ exitCode: 3, stdout: '', stderr: `env-cli: ${message}\n` });
  });
});

/** A grant in the namespace `default`, or for the whole cluster. */
const made = (givenBy: string, subject: string, role: string, environments = '') => ({
  subject,
  role,
  namespace: role === 'admin' ? '*' : 'default',
  environments,
  givenBy,
});
const subjectsIn = (request: unknown): string[] =>
  (request as { edits: { revoke: { subject: string } }[] }).edits.map(({ revoke }) => revoke.subject);

describe('revoke --and-made', () => {
  test('the grants that a subject made are listed first, and revoked with --yes if the rules have not changed', async () => {
    rules = { ...rules, grants: [admin, made('root', 'mia', 'maintainer', 'shop/'), made('mia', 'eve', 'viewer', 'shop/a')] };
    expect(await cli('access revoke mia --and-made')).toEqual({
      exitCode: 1,
      stdout:
        '- mia: maintainer for shop/ in namespace default, given by root\n- eve: viewer for shop/a in namespace default, given by mia\n',
      stderr: 'env-cli: 2 grants would be revoked. Nothing was changed. To revoke them, add --yes.\n',
    });
    expect(changes()).toEqual([]);
    expect((await cli('access revoke mia --and-made --yes')).stderr).toBe(
      'mia no longer has the role maintainer for shop/ in namespace default.\n' +
        'eve no longer has the role viewer for shop/a in namespace default.\n' +
        notEnforced('mia'),
    );
    expect(changes()).toMatchObject([{ version: '7', edits: [{ revoke: {} }, { revoke: {} }] }]);
  });

  test.each([
    [
      'the whole chain',
      [made('mia', 'ann', 'maintainer'), made('ann', 'ben', 'maintainer'), made('ben', 'cat', 'viewer')],
      'ann ben cat',
    ],
    ['not what another user gave again', [made('mia', 'ann', 'viewer'), made('root', 'ben', 'viewer')], 'ann'],
    [
      'not what an author can still give',
      [made('mia', 'ann', 'maintainer', 'shop/'), made('root', 'ann', 'maintainer'), made('ann', 'ben', 'viewer', 'shop/a')],
      'ann',
    ],
    [
      'what an author can no longer give in this scope',
      [made('mia', 'ann', 'maintainer'), made('root', 'ann', 'maintainer', 'shop/'), made('ann', 'ben', 'viewer', 'pay/a')],
      'ann ben',
    ],
    [
      'nothing that an administrator with a smaller grant gave',
      [made('mia', 'root', 'viewer'), made('root', 'ben', 'editor')],
      'root',
    ],
  ])('it revokes %s', async (_what, grants, revoked) => {
    rules = { ...rules, grants: [admin, made('root', 'mia', 'maintainer'), ...grants] };
    await cli('access revoke mia --and-made --yes');
    expect(changes().flatMap(subjectsIn)).toEqual(['mia', ...revoked.split(' ')]);
  });

  test.each([
    ['access revoke mia viewer --and-made', 2, 'Omit the role'],
    ['access revoke group:corp/ops --and-made', 2, 'needs a user or a service'],
    ['access revoke zoe --and-made', 3, 'zoe has no grants that you can see'],
  ])('"%s" fails with exit code %d', async (line, exitCode, message) => {
    expect(await cli(line)).toMatchObject({ exitCode, stderr: expect.stringContaining(message) });
    expect(changes()).toEqual([]);
  });
});

describe('can-i', () => {
  test('the exit code shows whether the request is allowed, and the output names the grant that allows it', async () => {
    member.handlers['Access.CanI'] = () => ({ allowed: true, grant: editor, mode: AccessMode.ON });
    expect(await cli('can-i write payments/prod -n prod --as alice')).toEqual({
      exitCode: 0,
      stdout: 'yes\n',
      stderr: 'Grant to alice: editor for payments/ in namespace prod.\n',
    });
    expect(member.calls[0]!.request).toEqual({
      verb: 'write',
      namespace: 'prod',
      environment: 'payments/prod',
      subject: 'alice',
    });
    member.handlers['Access.CanI'] = () => ({ allowed: false, mode: AccessMode.OFF });
    expect(await cli('can-i backup')).toEqual({
      exitCode: 1,
      stdout: 'no\n',
      stderr:
        'You have no grant that gives this right. Access control is off, so grants have an effect only for tokens and logins.\n',
    });
  });
});

describe('access control is switched on only if no client loses rights that it uses', () => {
  const cases = [
    ['before a dry run', AccessMode.OFF, [], [admin], "First run 'env-cli access dry-run'."],
    ['without an administrator', AccessMode.DRY_RUN, [], [editor], "First run 'env-cli access grant root admin'."],
    ['with denials', AccessMode.DRY_RUN, [denial], [admin], "'env-cli access grant ci editor payments/prod -n prod'"],
  ] as const;
  test.each(cases)('access on is refused %s', async (_when, mode, denied, grants, message) => {
    [rules, denials] = [{ mode, grants }, denied];
    expect(await cli('access on')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(message) });
    expect(changes()).toEqual([]);
  });

  test('access on succeeds if the missing rights were granted, and always with --force', async () => {
    denials = [{ ...denial, granted: true }];
    expect(await cli('access on')).toEqual({
      exitCode: 0,
      stdout: '',
      stderr: 'Administrators: root.\nAccess control is on: clients can do only what grants allow.\n',
    });
    denials = [denial];
    expect(await cli('access on --force')).toMatchObject({ exitCode: 0 });
    expect(changes()).toEqual([{ edits: [{ setMode: 'ACCESS_MODE_ON' }] }, { edits: [{ setMode: 'ACCESS_MODE_ON' }] }]);
  });

  test('a member that does not report its denials prevents the switch', async () => {
    member.handlers['Access.Denials'] = () => ({ uncountedMembers: [{ memberId: 2n, error: 'the member is stopping' }] });
    const result = await cli('access on');
    member.handlers['Access.Denials'] = () => ({ denials });
    expect(result).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('did not report the denials') });
  });
});

test.each([
  ['on', AccessMode.ON, 1, "first run 'env-cli access off'", []],
  ['off', AccessMode.OFF, 0, 'no request with a certificate is denied', [{ edits: [{ setMode: 'ACCESS_MODE_DRY_RUN' }] }]],
])('a dry run starts only if it allows nothing new: access control is %s', async (_mode, mode, exitCode, message, changed) => {
  rules = { mode, grants: [admin] };
  expect(await cli('access dry-run')).toMatchObject({ exitCode, stderr: expect.stringContaining(message) });
  expect(changes()).toEqual(changed);
});

test('access denials adds the requests of all members, and names the grant that is missing', async () => {
  const ofMember = [denial, { ...denial, principal: 'bob', verb: 'read', granted: true }];
  denials = [...ofMember, ...ofMember];
  expect(await cli('access denials')).toMatchInlineSnapshot(`
   {
     "exitCode": 0,
     "stderr": "To allow the requests of ci, run 'env-cli access grant ci editor payments/prod -n prod'.
   ",
     "stdout": "PRINCIPAL  RIGHT  NAMESPACE  ENVIRONMENTS   REQUESTS  LAST                  RESULT
   ci         write  prod       payments/prod         4  2026-11-23 08:00:00Z  would be denied
   bob        read   prod       payments/prod         4  2026-11-23 08:00:00Z  allowed by now
   ",
   }
  `);
});

test('access denials does not propose the role maintainer for a whole namespace', async () => {
  denials = [{ ...denial, verb: 'grant', environment: '' }];
  expect((await cli('access denials')).stderr).toBe('');
  denials = [{ ...denial, verb: 'grant' }];
  expect((await cli('access denials')).stderr).toContain('grant ci maintainer payments/prod');
});

test.each([
  [AccessMode.OFF, "run 'env-cli access grant NAME admin'"],
  [AccessMode.ON, 'Ask an administrator for a grant.'],
])('access status without visible grants says how to get one in mode %s', async (mode, next) => {
  rules = { mode, grants: [] };
  expect((await cli('access status')).stderr).toContain(next);
});

test('access status shows the grants and the mode', async () => {
  expect(await cli('access status')).toMatchInlineSnapshot(`
   {
     "exitCode": 0,
     "stderr": "Access control is in a dry run: no request with a certificate is denied. 'env-cli access denials' lists those that would be.
   ",
     "stdout": "SUBJECT  ROLE    NAMESPACE  ENVIRONMENTS  GIVEN BY
   alice    editor  prod       payments/     root
   root     admin   *          *             root
   ",
   }
  `);
  expect(JSON.parse((await cli('access status alice -o json')).stdout)).toMatchObject({
    mode: 'dry-run',
    grants: [{ subject: 'alice' }],
  });
});

test('watch continues with the visible environments after a change of rights', async () => {
  const started = { event: { case: 'started', value: { startRevision: 8n } }, revision: 7n };
  const change = { environment: 'shop/web', revision: 9n, kind: ChangeKind.CREATED, principal: 'root' };
  const created = { event: { case: 'changes', value: { changes: [change] } }, revision: 9n };
  const status = new FakeRefusal('ABORTED', 'RIGHTS_CHANGED', 'a right was removed').status();
  const ended = { event: { case: 'ended', value: { status } } };
  const starts: bigint[] = [];
  member.handlers['Environments.Watch'] = ({ startRevision }) => {
    starts.push(startRevision);
    return { responses: [started, starts.length === 1 ? ended : created] };
  };
  const over = new AbortController();
  const env = { ENV_CLI_ENDPOINT: member.address };
  const result = await run(['watch'], { env, interrupted: over.signal, onOutput: () => over.abort() });
  expect(result.stdout).toContain('shop/web');
  expect(result.stderr).toContain('your rights have changed');
  expect(starts).toEqual([0n, 8n]);
});

/** Writes a file with rules, and returns its path. */
function write(text: string): string {
  const path = join(folder, 'access.yaml');
  writeFileSync(path, text);
  return path;
}

describe('rules in a file', () => {
  test('an exported file changes nothing when it is applied', async () => {
    const expireTime = timestampFromDate(new Date('2027-01-31T00:00:00Z'));
    rules = { ...rules, grants: [{ ...editor, role: 'maintainer', targets: ['file/a'], expireTime }, admin] };
    for (const form of ['yaml', 'json']) {
      const { stdout } = await cli(`access export -o ${form}`);
      expect(await cli('access apply --prune', write(stdout))).toMatchObject({ exitCode: 0, stdout: '' });
    }
    expect(changes()).toEqual([]);
  });

  test('apply gives the grants of the file, and revokes others only with --prune', async () => {
    const path = write('grants:\n  - { subject: root, role: admin }\n  - { subject: ci, role: viewer }\n');
    const added = '+ ci: viewer for all environments in namespace default\n';
    const removed = '- alice: editor for payments/ in namespace prod\n';
    expect(await cli('access apply --prune --dry-run', path)).toMatchObject({ stdout: added + removed });
    expect(changes()).toEqual([]);
    expect(await cli('access apply', path)).toMatchObject({ stdout: added });
    expect(await cli('access apply --prune', path)).toMatchObject({ stdout: added + removed });
    // The version protects changes that were made after the comparison.
    expect(changes()).toMatchObject([
      { version: '7', edits: [{ give: { subject: 'ci' } }] },
      { version: '7', edits: [{ give: { subject: 'ci' } }, { revoke: { subject: 'alice' } }] },
    ]);
  });

  test.each([
    ['grants:\n  - subject: a\n    role: editr\n', 'line 3: unknown role editr. Roles are viewer'],
    ['grants:\n  - subject: a\n    role: viewer\n    scope: x\n', 'line 4: unknown field scope'],
    ['grants:\n  - role: viewer\n', 'line 2: a grant needs the fields subject and role'],
    ['grants:\n  - subject: a\n    role: viewer\n    until: soon\n', 'line 4: until must be a time'],
    ['subject: a\n', "line 1: expected 'grants:' with a list"],
    ['grants: [\n', 'line 2'],
  ])('the error for an invalid file names the line: %j', async (text, message) => {
    expect(await cli('access apply', write(text))).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(message) });
    expect(member.calls).toEqual([]);
  });
});

test.each([
  ['alcie', 'alice'],
  ['alic', 'alice'],
  ['alices', 'alice'],
  ['carol', null],
  ['ci', null],
  ['alice', null],
])('the known word that %s was probably meant to be is %s', (word, meant) => {
  expect(similarWord(word, ['bob', 'alice', 'cd'])).toBe(meant);
});

test.each(['can-i read app --as $', 'access grant $ viewer /', 'access block $', 'access remove $ --yes', 'access status $'])(
  '%s neither sends nor prints a token or a connection',
  async (line) => {
    const token = `envcli_${'z'.repeat(60)}`;
    for (const secret of [token, `envcli-connection.1.eyJ9..${token}.12345678`]) {
      const { exitCode, stdout, stderr } = await cli(line.replace('$', secret));
      expect([exitCode, stdout + stderr, member.calls]).toEqual([2, expect.not.stringContaining('zzz'), []]);
    }
  },
);
