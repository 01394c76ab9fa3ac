import { type Mirror, MirrorOptionType } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { FakeMember } from '../../testing/fake-member.ts';
import { run, type RunOptions } from '../../testing/run-program.ts';

/** No client has code for this kind. */
const kind = {
  name: 'newco-builds',
  vendor: 'Newco',
  description: 'write variables to Newco',
  notes: ['A change takes effect in the next build.'],
  options: [
    { name: 'team', description: 'the team' },
    { name: 'mode', description: 'how', type: MirrorOptionType.CHOICE, choices: ['a', 'b'], defaultText: 'a', updatable: true },
  ],
};
const generic = (options: object) => ({ case: 'generic', value: { kind: kind.name, options } });
const stored = [
  { name: 'ci', prefix: 'shop/', target: { provider: generic({ team: 'shop', mode: 'b' }) } },
  { name: 'sm', target: { provider: { case: 'awsSecretsManager', value: { kmsKeyId: 'key', tags: 'a=b', recoveryDays: 9 } } } },
  { name: 'gcp', target: { provider: { case: 'gcpSecretManager', value: { projectId: 'shop', keepVersions: 5 } } } },
];
const terminal = { stdinIsTerminal: true, stderrIsTerminal: true };
const note = 'The mirror replaces the existing values of: KEY.';
let member: FakeMember;
let written: Mirror['target'][];

beforeEach(async () => {
  written = [];
  const write = ({ mirror }: { mirror: Mirror }) => {
    written.push(mirror.target);
    return { mirror };
  };
  member = await FakeMember.start({
    'Mirrors.Kinds': () => ({ kinds: [kind] }),
    'Mirrors.List': () => ({ mirrors: stored }),
    'Mirrors.Create': write,
    'Mirrors.Update': write,
    'Mirrors.Preview': ({ mirror }) => ({ mirror }),
    'Mirrors.Forecast': () => ({ run: { done: true, comparedCount: 1n }, notes: [note] }),
    'Mirrors.Status': () => ({ mirror: stored[0], notes: kind.notes }),
    'Mirrors.Delete': () => ({}),
    'Mirrors.Wait': () => ({}),
  });
});
afterEach(() => member.stop());

const cli = (line: string, options: RunOptions = {}) => run([...line.split(' '), '-e', member.address], options);

test('mirror kinds lists the kinds of the member, and the options and notes of one', async () => {
  expect((await cli('mirror kinds')).stdout).toMatch(/\nnewco-builds +Newco +write variables to Newco\n/);
  const { stdout, stderr } = await cli('mirror kinds newco-builds');
  expect(stdout.split('\n')).toEqual([
    'OPTION  DEFAULT   VALUES  UPDATE  DESCRIPTION',
    'team    required          no      the team',
    'mode    a         a, b    yes     how',
    '',
  ]);
  expect(stderr).toContain(kind.notes[0]);
  const data = JSON.parse((await cli('mirror kinds newco-builds -o json')).stdout);
  expect(data).toMatchObject({ name: kind.name, options: [{ type: 'string' }, { type: 'choice', choices: ['a', 'b'] }] });
  expect(JSON.parse((await cli('mirror kinds -o json')).stdout).kinds).toEqual([data]);
});

test('--to sends the options, and each flag of a target as the option with its name', async () => {
  const flags =
    '--option team=a=b --option name-template=X --existing-variables replace --project p --write-interval 2s --plain-values';
  const { stderr } = await cli(`mirror create new --to newco-builds ${flags}`);
  const options = {
    team: 'a=b',
    name_template: 'X',
    existing_variables: 'replace',
    project: 'p',
    write_interval: '2000ms',
    plain_values: 'true',
  };
  expect(written).toMatchObject([{ provider: generic(options) }]);
  expect(stderr).toContain('now writes to newco-builds (team=a=b, ');
});

test('an update keeps the other options of a generic mirror, and an empty value selects the default', async () => {
  await cli('mirror update ci --option mode= --empty-values skip');
  await cli('mirror update ci --drift report');
  expect(written).toMatchObject([
    { provider: generic({ team: 'shop', mode: '', empty_values: 'skip' }) },
    { provider: generic({ team: 'shop', mode: 'b' }) },
  ]);
});

test('--to and --option work for a kind with its own flags', async () => {
  await cli('mirror create new --to aws-ssm --option account_id=123456789012 --option high_throughput=true --region eu-west-1');
  await cli('mirror update sm --option write_interval=90s --option kms_key_id= --option tags=');
  expect(written.map((target) => target!.provider.value)).toMatchObject([
    { account: { accountId: '123456789012', region: 'eu-west-1' }, highThroughput: true },
    { writeInterval: { seconds: 90n }, kmsKeyId: '', tags: '', recoveryDays: 9 },
  ]);
});

test('an option that destroys versions asks like its flag', async () => {
  const { stderr } = await cli('mirror update gcp --option keep_versions=1', { ...terminal, stdin: 'n\n' });
  expect([stderr, written]).toEqual([expect.stringMatching(/destroys\s+more.*\[y\/N\]/s), []]);
});

test.each([
  ['create new --to newco', 1, 'no kind of target newco. A similar kind is newco-builds'],
  ['kinds other', 1, "no kind of target other. To list the kinds, run 'env-cli mirror kinds'"],
  ['create new --to=', 2, '--to is empty'],
  ['create new --to newco-builds --option pasted_token', 2, '--option needs KEY=VALUE'],
  ['create new --to newco-builds --aws-ssm', 2, '--to and --aws-ssm both name the kind'],
  ['create new --to newco-builds --server a --option server=b', 2, '--server and --option server set the same option'],
  ['create new --to aws-ssm --vault v', 2, '--vault cannot be used with --to aws-ssm'],
  ['create new --to file --option directory=here', 2, '--option directory=here is not an absolute path'],
  ['update sm --option colour=red', 2, "no option colour. To list its options, run 'env-cli mirror kinds aws-secrets-manager'"],
  ['update sm --option write_interval=soon', 2, 'the option write_interval must be'],
  ['create new --to aws-ssm --option high_throughput=yes', 2, 'must be true or false'],
])('mirror %s is refused with the exit code %d', async (line, exitCode, message) => {
  const result = await cli(`mirror ${line}`);
  expect([result, written]).toMatchObject([{ exitCode, stderr: expect.stringContaining(message) }, []]);
  expect(result.stderr).not.toContain('pasted_token');
});

test.each(
  ['create new --to newco-builds', 'update ci --drift report', 'delete ci'].flatMap((line) => [line, `${line} --dry-run`]),
)('mirror %s prints the notes of the forecast', async (line) => {
  expect((await cli(`mirror ${line}`)).stderr).toContain(`0 to delete.\n${note}\n`);
});

test('the names of replaced values come before the question, and only once', async () => {
  const warnings = [{ code: 'MIRROR_REPLACES_VARIABLES', message: 'It replaces.', needsConfirmation: true }];
  member.handlers['Mirrors.Preview'] = ({ mirror }) => ({ mirror, warnings });
  const { stderr } = await cli('mirror update ci --existing-variables replace', { ...terminal, stdin: 'y\n' });
  expect(stderr.split('[y/N]').map((part) => part.includes(note))).toEqual([true, false]);
});

test('the list names a generic target with its options, and the status has the notes', async () => {
  expect((await cli('mirror list')).stdout).toContain('newco-builds (team=shop, mode=b)');
  expect((await cli('mirror status ci')).stderr).toContain(kind.notes[0]);
  expect(JSON.parse((await cli('mirror status ci -o json')).stdout).notes).toEqual(kind.notes);
});
