import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { MirrorProvider } from '@env-cli/provider-common';
import { mirrorProviders } from '@env-cli/provider-registry';
import { DriftPolicy } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { FakeMember, FakeRefusal } from '../../testing/fake-member.ts';
import { run, type RunOptions } from '../../testing/run-program.ts';

const target = { provider: { case: 'awsSsm', value: { highThroughput: true } } };
const stored = { name: 'm', target, adoption: { managed: true, spellings: ['Billing/Prod'] } };
const counted = { environmentCount: 9n, releaseCount: 3n, deleteCount: 2n };
const terminal = { stdinIsTerminal: true, stderrIsTerminal: true };
let member: FakeMember;

beforeEach(async () => {
  member = await FakeMember.start({
    'Mirrors.List': () => ({ mirrors: [stored] }),
    'Mirrors.Create': ({ mirror }) => ({ mirror }),
    'Mirrors.Update': ({ mirror }) => ({ mirror }),
    'Mirrors.Preview': ({ mirror }) => ({ mirror }),
    'Mirrors.Forecast': () => ({ run: { done: true } }),
    'Mirrors.Delete': () => ({}),
    'Mirrors.Wait': () => new FakeRefusal('NOT_FOUND', 'MIRROR_NOT_FOUND', 'gone'),
  });
});
afterEach(() => member.stop());

const cli = (line: string, options: RunOptions = {}) => run([...line.split(' '), '-e', member.address], options);
const methods = () => member.calls.map(({ method }) => method);

test.each(['create m --file /srv/a', 'update m --drift report', 'delete m --yes'])(
  'mirror %s works although its forecast fails, and says that the numbers are unknown',
  async (line) => {
    member.handlers['Mirrors.Forecast'] = () => new FakeRefusal('INTERNAL', 'INTERNAL', 'the forecast failed');
    expect(await cli(`mirror ${line}`)).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('numbers of objects are unknown'),
    });
    expect(methods().join()).toMatch(/Create|Update|Delete/);
  },
);

test('a forecast that does not end does not stop the change, whose numbers are then partial', async () => {
  member.handlers['Mirrors.Forecast'] = ({ runId }) =>
    runId === '' ? { ...counted, run: { id: 'r', comparedCount: 4n } } : new Promise(() => {});
  const { exitCode, stderr } = await cli('mirror update m --prefix a');
  expect([exitCode, methods().at(-1)]).toEqual([0, 'Mirrors.Update']);
  expect(stderr).toContain('These numbers are partial (4 of 9 environments): the target was not read in time.');
});

test('a dry run ends when the target has not responded for the time of the timeout', async () => {
  member.handlers['Mirrors.Forecast'] = () => ({ run: { id: 'r', stalled: { seconds: 60n } } });
  expect((await cli('mirror delete m --dry-run')).stderr).toContain('unknown: the target was not read in time');
});

test('a change to --drift overwrite asks on a terminal, and a no changes nothing', async () => {
  member.handlers['Mirrors.List'] = () => ({ mirrors: [{ ...stored, drift: DriftPolicy.REPORT }] });
  const { exitCode, stderr } = await cli('mirror update m --drift overwrite', { ...terminal, stdin: 'n\n' });
  expect([exitCode, methods().includes('Mirrors.Update')]).toEqual([1, false]);
  expect(stderr).toMatch(/rotated\s+password.*\[y\/N\]/s);
  expect(await cli('mirror update m --drift overwrite')).toMatchObject({ exitCode: 0 });
});

test('the question of mirror delete has the numbers, and a no deletes nothing', async () => {
  member.handlers['Mirrors.Forecast'] = () => ({ ...counted, run: { done: true, comparedCount: 9n } });
  const { exitCode, stderr } = await cli('mirror delete m', { ...terminal, stdin: 'n\n' });
  expect([exitCode, methods()]).toEqual([1, ['Mirrors.List', 'Mirrors.Forecast']]);
  expect(stderr).toMatch(/3 to release, 2 to delete.*This deletes the mirror m, and its data.*\[y\/N\]/s);
  expect(await cli('mirror delete m --yes', terminal)).toEqual(await cli('mirror delete m --yes'));
  expect((await cli('mirror delete m')).stderr).toMatch(/3 to release, 2 to delete.*add --yes/s);
});

test('no forecast delays the release of a mirror that is deleting its objects', async () => {
  member.handlers['Mirrors.List'] = () => ({ mirrors: [{ ...stored, deleting: true }] });
  expect((await cli('mirror delete m --release --yes')).stderr).toBe('Mirror m is deleted.\n');
  expect(methods()).not.toContain('Mirrors.Forecast');
});

test('mirror update keeps a change that another client makes during the forecast', async () => {
  member.handlers['Mirrors.Forecast'] = () => {
    member.handlers['Mirrors.List'] = () => ({ mirrors: [{ ...stored, prefix: 'new/' }] });
    return { run: { done: true } };
  };
  await cli('mirror update m --drift report');
  expect(member.calls.at(-1)!.request).toHaveProperty('mirror.prefix', 'new/');
});

test('mirror update turns a switch off, and keeps the other parts of the adoption', async () => {
  await cli('mirror update m --no-high-throughput --encrypt-adopted');
  const { request } = member.calls.at(-1)!;
  expect(request).toMatchObject({ mirror: { adoption: { ...stored.adoption, encrypt: true } } });
  expect(JSON.stringify(request)).not.toContain('highThroughput');
  await cli('mirror update m --no-adopt-managed');
  expect(member.calls.at(-1)!.request).toHaveProperty('mirror.adoption', { spellings: ['Billing/Prod'] });
  expect(member.calls.at(-1)!.request).toHaveProperty('mirror.target.awsSsm.highThroughput', true);
});

test('mirror update has a flag for each changeable option of each provider, and a negation for each switch', async () => {
  const providers: readonly MirrorProvider[] = Object.values(mirrorProviders);
  const flags = providers
    .flatMap(({ options }) => options.filter(({ canUpdate }) => canUpdate))
    .flatMap(({ flag }) => (flag.includes('<') ? [flag] : [flag, flag.replace('--', '--no-')]));
  const { stdout } = await run(['mirror', 'update', '--help']);
  expect(flags.filter((flag) => !stdout.includes(`  ${flag}`))).toEqual([]);
});

test('cloud cost shows the other mirrors if one cannot be read, and then fails', async () => {
  Object.assign(member.handlers, {
    'Cluster.Defaults': () => ({}),
    'Clouds.Costs': () => ({
      stores: [
        { mirror: 'files', usd: 0 },
        { mirror: 'm', error: 'the policy denies it', errorReason: 'STORE_UNREADABLE' },
      ],
    }),
  });
  expect(await cli('cloud cost')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringMatching(/files +sum +0.00\nm +sum +unknown\ntotal +at least 0.00/),
    stderr: expect.stringMatching(/could not be read: m\..*the policy denies it/s),
  });
  expect(JSON.parse((await cli('cloud cost -o json')).stdout)).toMatchObject({
    mirrors: [{ mirror: 'files' }],
    failed: [{ mirror: 'm' }],
  });
});

function warnOf(message: string): void {
  member.handlers['Mirrors.Preview'] = ({ mirror }) => ({ mirror, warnings: [{ message }] });
}

function storeMirror(provider: string, value: object, fields: object = {}): void {
  const mirror = { name: 'm', target: { provider: { case: provider, value } }, ...fields };
  member.handlers['Mirrors.List'] = () => ({ mirrors: [mirror] });
}

test.each([
  'mirror create m --consul',
  'mirror create m --consul --dry-run -o json',
  'mirror update m --own',
  'apply -f - --dry-run',
])('%s shows the warnings of the member', async (line) => {
  const spec = { target: { provider: 'aws-ssm' } };
  const stdin = JSON.stringify({ apiVersion: 'env-cli.io/v1', kind: 'Mirror', metadata: { name: 'm' }, spec });
  warnOf('It shows secrets.');
  expect(await cli(line, { stdin })).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('Warning: It shows secrets.'),
  });
});

test('a terminal asks before a mirror shows secrets, unless the user adds --yes', async () => {
  const warnings = [{ message: 'It shows secrets.', needsConfirmation: true }];
  member.handlers['Mirrors.Preview'] = ({ mirror }) => ({ mirror, warnings });
  const folder = useFolder();
  const spec = { target: { provider: 'aws-ssm' } };
  writeFileSync(
    join(folder, 'm.json'),
    JSON.stringify({ apiVersion: 'env-cli.io/v1', kind: 'Mirror', metadata: { name: 'm' }, spec }),
  );
  for (const line of ['mirror create m --consul', 'mirror update m --own', `apply -f ${folder}`])
    for (const flag of ['', ' --yes']) {
      const before = member.calls.length;
      const { stderr } = await cli(line + flag, { ...terminal, stdin: 'n\n' });
      expect([/shows secrets.*\[y\/N\]/s.test(stderr), /Create|Update/.test(methods().slice(before).join())]).toEqual([
        !flag,
        !!flag,
      ]);
    }
});

test('mirror create succeeds if its preview fails, and says so', async () => {
  member.handlers['Mirrors.Preview'] = () => new FakeRefusal('PERMISSION_DENIED', 'ACCESS_DENIED', 'no right');
  expect(await cli('mirror create m --aws-lambda')).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('Could not check'),
  });
});

test('an update that narrows the variables of a mirror says what a store keeps, and an ordinary update has no warning', async () => {
  storeMirror('awsSsm', {});
  expect((await cli('mirror update m --variables plain -o json')).stderr).toContain('A store can keep earlier versions');
  expect((await cli('mirror update m --drift report')).stderr).not.toContain('Warning');
});

test.each([
  ['has no open delivery', 0n, [], /^Mirror m was changed/],
  ['finishes', 1n, [{ behind: ['m'] }, {}], /Waiting up to.*has delivered all parameters/s],
  ['is stuck', 1n, [{ behind: ['m'], stuck: [{ mirror: 'm' }] }], /Waiting up to.*has not finished/s],
])(
  '--no-downgrade-tier waits for deleted parameters as long as needed if the mirror %s',
  async (_case, pendingCount, waits, text) => {
    const remaining: object[] = [...waits];
    storeMirror('awsSsm', { downgradeTier: true }, { pendingCount });
    member.handlers['Mirrors.Wait'] = () => remaining.shift()!;
    expect(await cli('mirror update m --no-downgrade-tier')).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(text) });
    expect(remaining).toEqual([]);
  },
);

test.each([
  ['90d', true],
  ['0s', false],
])('the pause of a mirror to Key Vault with the validity %s warns that secrets expire: %s', async (validity, warns) => {
  member.handlers['Mirrors.Create'] = ({ mirror }) => {
    member.handlers['Mirrors.Pause'] = () => ({ mirror });
    return { mirror };
  };
  await cli(`mirror create m --azure-key-vault --vault shop --version-validity ${validity}`);
  const { exitCode, stderr } = await cli('mirror pause m');
  expect([exitCode, stderr.includes('does not renew')]).toEqual([0, warns]);
});

test('mirror update has warned of a downgrade if the outcome of its write is unknown', async () => {
  warnOf('To stop it, use --no-downgrade-tier.');
  member.handlers['Mirrors.Update'] = () => new FakeRefusal('UNAVAILABLE', 'OUTCOME_UNKNOWN', 'no leader');
  expect(await cli('mirror update m --downgrade-tier')).toMatchObject({
    exitCode: 5,
    stderr: expect.stringContaining('--no-downgrade-tier'),
  });
});
