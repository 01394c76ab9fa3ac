import { randomBytes } from 'node:crypto';
import { copyFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { beforeAll, expect, jest, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { stoppedAtEnd } from '../../kit/lifetime.ts';
import type { Result } from '../../kit/program.ts';
import { User } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';
import type { LocalCluster } from '../../support/cluster.ts';
import { Seaweed } from '../../support/object-stores.ts';
import { examine } from './examine.ts';

jest.setTimeout(180_000);

const folder = useFolder();
const path = (name: string): string => join(folder, name);
const user = (name: string) => ({ ENV_CLI_CERT: path(`user-${name}.pem`), ENV_CLI_KEY: path(`user-${name}-key.pem`) });
const newKey = (name: string): void => writeFileSync(path(name), `${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
let env: Record<string, string> = {};

const cli = (line: string): Promise<Result> => new User({ env }).run(line);

function expectFindings(expected: Record<string, unknown>, settings = env): ReturnType<typeof examine> {
  const look = async () => {
    const result = await examine(settings);
    expect(result).toMatchObject(expected);
    return result;
  };
  return eventually('the findings', look, 30_000, 500);
}

describeWhere('a production cluster that gets one problem after the other', Seaweed.missing(), () => {
  let cluster: LocalCluster;
  let isThirdWrong = false;

  beforeAll(async () => {
    const store = stoppedAtEnd(await Seaweed.start());
    await cli(`certs create ${folder}`);
    newKey('1.key');
    for (const id of [2, 3]) copyFileSync(path('1.key'), path(`${id}.key`));
    writeFileSync(path('clock.cjs'), 'const { now } = Date; Date.now = () => now() - 300_000;');
    ({ processes: cluster } = await useCluster({
      members: 3,
      env: store.env,
      flags: [`--tls-ca=${path('ca.pem')}`, '--client-certificates=optional'],
      masterKeyFlags: (id) => [`--master-key-file=${path(`${id}.key`)}`],
      nodeFlags: () => (isThirdWrong ? ['--require', path('clock.cjs')] : []),
      memberFlags: (id) => [
        `--tls-cert=${path(`member-${id}.pem`)}`,
        `--tls-key=${path(`member-${id}-key.pem`)}`,
        ...(isThirdWrong ? [`--backup-dir=${path('backups')}`, '--backup-interval=2s'] : [`--backup-url=${store.url('prod')}`]),
      ],
    }));
    env = { ENV_CLI_ENDPOINT: cluster.addresses, ENV_CLI_CA: path('ca.pem'), ...user('admin') };
    await eventually(
      'the first backup',
      async () => (await cli('cluster status -o json')).stdout.includes('"newestRevision": 0'),
      60_000,
    );
    for (const line of ['access grant admin admin', 'access on --force', 'create infra/db HOST=a', 'create shop/a A=1'])
      await cli(line);
  });

  test('doctor warns of a first backup without data, and then counts the revisions since the proposed one', async () => {
    const { findings } = await expectFindings({ found: { backups: 'backup-empty' } });
    await cli(findings.find(({ id }) => id === 'backup-empty')!.next);
    await cli('set shop/a A=2');
    expect((await cli('doctor --timeout 30s')).stdout).toMatch(/^ok +backups .*, 1 revision since$/m);
  });

  test('a healthy cluster passes on one screen, also through the address of one follower', async () => {
    await cli('cluster transfer-leader 1');
    await expectFindings({ exitCode: 0, findings: [] }, { ...env, ENV_CLI_ENDPOINT: cluster.member(2).apiAddress });
    const { stdout } = await cli('doctor --strict');
    expect(stdout.split('\n').length).toBeLessThanOrEqual(24);
  });

  test('the time of the newest backup stays after a restart and a change of the leader', async () => {
    const newest = async () => /"newestTime": "(.{19})/.exec((await cli('cluster status -o json')).stdout)?.[1];
    const before = await eventually('the first time', newest, 30_000);
    await cluster.end(2, 'SIGTERM');
    cluster.startMember(2);
    await cluster.ready();
    await cli('cluster transfer-leader 2');
    expect(await eventually('the second time', newest, 30_000)).toBe(before);
  });

  test('a user with few rights gets no ok for anything that it sees only in part', async () => {
    await cli(`certs user bob --directory ${folder}`);
    await cli('access grant bob maintainer shop/');
    const bob = { ...env, ...user('bob') };
    await expectFindings({ exitCode: 0, ok: ['context', 'dns', 'tls', 'identity', 'proxy', 'quorum', 'access', 'regions'] }, bob);
    expect((await examine(bob, '--strict')).exitCode).toBe(1);
  });

  test('doctor names a wrong CA, a missing identity and one that ends', async () => {
    await cli(`certs create ${path('other')}`);
    await expectFindings(
      { exitCode: 5, found: { tls: 'tls-failed tls-failed tls-failed' } },
      { ...env, ENV_CLI_CA: path('other/ca.pem') },
    );
    await expectFindings({ exitCode: 1, found: { identity: 'identity-refused' } }, { ...env, ENV_CLI_CERT: '', ENV_CLI_KEY: '' });
    await cli(`certs user carol --for 3d --directory ${folder}`);
    await expectFindings({ found: { identity: 'identity-ends identity-without-rights' } }, { ...env, ...user('carol') });
  });

  test('certificates that end show in doctor and in the status, and raise no alarm', async () => {
    await cli(`certs member 1 3 --renew --for 29d --directory ${folder}`);
    await expectFindings({
      exitCode: 1,
      findings: [
        { id: 'certificate-ends', message: expect.stringContaining('Members 1, 3: ') },
        { id: 'client-certificate-ends', message: expect.stringContaining('carol') },
      ],
    });
    expect((await cli('cluster status')).stderr).toContain('Warning: Members 1, 3: The member certificate ends on');
  });

  test('doctor reports a token that ends until it has a successor', async () => {
    await cli('token create shop/api --for 2d --namespace team');
    const { findings } = await expectFindings({ found: { tokens: 'token-ends' } });
    await cli(findings.find(({ id }) => id === 'token-ends')!.next);
    await expectFindings({ ok: expect.arrayContaining(['tokens']) });
  });

  test('doctor finds broken mirrors, and a frozen environment in another namespace', async () => {
    mkdirSync(path('paused'));
    await cli(`mirror create paused --file ${path('paused')} --prefix infra/`);
    await cli('mirror pause paused');
    mkdirSync(path('broken'));
    writeFileSync(path('broken/shop'), '');
    await cli(`mirror create broken --file ${path('broken')} --prefix shop/`);
    for (const line of ['create a/base A=1', 'link grant a/base a/', 'create a/child --parents a/base', 'delete a/base --freeze'])
      await cli(`${line} --namespace team`);
    const { findings } = await expectFindings({
      found: { mirrors: 'mirror-failed mirror-paused', environments: 'environment-frozen' },
    });
    expect(findings.map(({ next }) => next)).toContain('env-cli check a/child --namespace team');
    await cli(findings.find(({ id }) => id === 'mirror-paused')!.next);
    await expectFindings({ found: { mirrors: 'mirror-failed mirror-paused' } });
  });

  test('doctor finds a wrong master key at a follower, a dry run and a quota that is almost used', async () => {
    newKey('1.key');
    await cli('access off');
    await cli('access dry-run');
    await cli('cluster quota 16MiB');
    const variables = Array.from({ length: 16 }, (_, at) => `V${at}=${randomBytes(16_000).toString('hex')}`).join(' ');
    for (let at = 0; JSON.parse((await cli('cluster quota -o json')).stdout).stateBytes < 13 * 2 ** 20; at++)
      await cli(`create large/${at} ${variables}`);
    await expectFindings({ found: { keys: 'master-key-missing', access: 'access-dry-run', quota: 'quota-low' } });
  });

  test('doctor finds a wrong clock, and backups that stay on the machine or fail', async () => {
    await cluster.end(3, 'SIGTERM');
    isThirdWrong = true;
    cluster.startMember(3);
    await cluster.ready();
    await expectFindings({ found: { clocks: 'clock-differs', backups: 'backups-local' } });
    rmSync(path('backups'), { recursive: true, force: true });
    writeFileSync(path('backups'), '');
    await cli('cluster transfer-leader 3');
    await expectFindings({ found: { backups: 'backup-failed backups-local' } });
    expect((await cli('cluster status')).stderr).toContain('Warning: Member 3: The last backup to');
  });

  test('doctor ends with a silent member, and without a quorum', async () => {
    cluster.signal(1, 'SIGSTOP');
    const { ok } = await expectFindings({ found: { members: expect.stringContaining('member-down'), disks: 'member-unseen' } });
    expect(ok).toContain('quorum');
    await cluster.end(3);
    expect(await examine(env)).toMatchObject({ exitCode: 6, found: { quorum: 'no-leader', mirrors: 'no-response' } });
  });
});
