import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { beforeAll, expect, test } from '@jest/globals';

import { filesContaining } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import type { StartedCluster } from '../../manual/readme/installation.ts';
import { cloudsTranscript, replayTranscript } from '../../manual/readme/transcript.ts';
import { emulator } from '../../support/aws-emulators.ts';
import { describeWhere, linuxMissing } from '../../support/capability.ts';
import { commandOf, descendantsOf, isAlive } from '../../support/descendants.ts';
import { RecordingServer } from '../../support/recording-server.ts';
import { marker, userWithAccounts } from './real-accounts.ts';
import { proposedBy, TrialUser } from './user.ts';

const moto = emulator('moto');

describeWhere('a trial with three clouds', linuxMissing ?? ('missing' in moto ? moto.missing : null), () => {
  let user: TrialUser;
  let decoy: RecordingServer;
  let trial: StartedCluster;
  const processes = (word: string) => descendantsOf(trial.pid).filter((pid) => commandOf(pid).includes(word));

  beforeAll(async () => {
    decoy = closedAtEnd(await RecordingServer.start());
    user = new TrialUser();
    trial = await user.startClouds([], userWithAccounts(user.folder, decoy.url));
  });

  test('the README shows the real output of one write, three clouds, a drift and its repair', async () => {
    expect(cloudsTranscript).toContain('trial drift');
    expect(replayTranscript(user.folder, user.env, cloudsTranscript)).toBe(cloudsTranscript);
    // Without its correction, moto would still return the changed value.
    expect(await user.cli.output('cloud sync check')).toContain('All environments are equal (3');
    await until(async () => /LOG_LEVEL +repaired/.test(await user.cli.output('mirror status aws')));
  });

  test('the commands that a trial with clouds proposes show costs, advice and an adoption', async () => {
    expect(trial.output).toContain('The stores are local imitations');
    let output = '';
    for (const line of proposedBy(trial).filter((each) => !each.includes('trial drift'))) output += await user.run(line);
    expect(output).toMatch(/^aws .*(sum|total) .*[1-9]/im);
    expect(output).toContain('--scan-interval');
    expect(output).toContain('has adopted 4 objects');
  });

  test('trial drift shows a true repair in Azure and in Google Cloud', async () => {
    const outputs = await Promise.all(['azure', 'google'].map((name) => user.run(`env-cli trial drift ${name}`)));
    for (const output of outputs) expect(output).toContain('restored the value');
    expect(await user.cli.output('cloud sync check --mirrors azure,google')).toContain('All environments are equal');
    await until(() => ['azure', 'google'].every((name) => trial.output.includes(`repaired drift mirror=${name}`)));
  });

  test('trial drift proposes a repair that works if the mirror only reports drift', async () => {
    await user.cli.runAll('mirror update azure --drift report', 'mirror wait azure');
    const output = await user.run('env-cli trial drift azure');
    expect(output).not.toContain('restored');
    await expect(user.run('env-cli trial drift azure')).rejects.toThrow('is already changed');
    await user.run(/To repair it: (.+)/.exec(output)![1]!);
    expect(await user.cli.output('cloud get shop/prod --mirror azure --reveal')).toMatch(/LOG_LEVEL +debug/);
  });

  test('the members of a trial with clouds use no account, login, proxy or setting of the user', async () => {
    // Before any call: these variables keep the calls below on this machine.
    for (const pid of [...processes('--member-id'), ...processes('moto.server')]) {
      const variables = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0');
      expect(variables.filter((each) => each.includes(marker) || each.endsWith(decoy.url) || each.startsWith('MOTO'))).toEqual(
        [],
      );
    }
    const ofMember = readFileSync(`/proc/${processes('--member-id')[0]!}/environ`, 'utf8');
    for (const name of ['HTTPS_PROXY', 'AZURE_POD_IDENTITY_AUTHORITY_HOST', 'GCE_METADATA_HOST', 'AWS_ENDPOINT_URL'])
      expect(ofMember).toMatch(new RegExp(`\\0${name}=(http://)?127\\.0\\.0\\.1:`));

    const imitated = [
      '--aws-ssm --region us-east-2',
      '--azure-key-vault --vault other',
      '--azure-app-configuration --store other --variables plain',
    ];
    for (const [at, flags] of imitated.entries()) await user.cli.run(`mirror create own-${at} --prefix shop/ ${flags}`);
    await user.cli.run('mirror wait own-0 own-1 own-2');
    const refused = [
      '--aws-secrets-manager --account 999999999999',
      '--azure-key-vault --vault third --azure-credential azure-cli',
      '--azure-key-vault --vault third --azure-credential environment',
      '--azure-key-vault --vault third --azure-credential managed-identity',
      '--gcp-secret-manager --project other-project',
      '--gcp-parameter-manager',
      '--gcp-runtime-config',
      '--consul',
    ];
    for (const flags of refused)
      await expect(user.cli.run(`cloud list ${flags}`)).rejects.toThrow(/credentials|CONSUL_HTTP_ADDR is not set/);
    expect(decoy.requests).toEqual([]);
    expect(existsSync(join(user.folder, 'called'))).toBe(false);
  });

  test('a trial with clouds writes no secret to the disk in plain text', async () => {
    const data = join(user.folder, '.data');
    expect(filesContaining(data, 'smtp.acme.test')).not.toEqual([]);
    expect(filesContaining(data, 'sk_demo_1234', 'demo-password')).toEqual([]);
  });

  test('a second trial with clouds refuses the directory of a running one, and a plain trial refuses its data', async () => {
    const run = readdirSync(join(user.folder, '.data/clouds')).find((name) => name.startsWith('run-'));
    const [second, plain] = [await user.start(['--clouds']), await user.start([`--data-dir=.data/clouds/${run}`])];
    await expect(second.ready()).rejects.toThrow('a trial with clouds already runs');
    await expect(plain.ready()).rejects.toThrow('has the data of a trial with --clouds');
    await user.cli.run('get shop/prod');
  });

  test('the emulator of a trial has its own process group, so that Ctrl-C stops the members first', () => {
    const pid = processes('moto.server')[0]!;
    const [, , group] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ');
    expect(Number(group)).toBe(pid);
  });

  test('after kill -9 of a trial with clouds, no process remains, and the next start is clean', async () => {
    const all = descendantsOf(trial.pid);
    expect(all).toHaveLength(5);
    process.kill(trial.pid, 'SIGKILL');
    await until(() => !all.some(isAlive));
    await expect(user.run('env-cli trial drift')).rejects.toThrow('no trial with clouds runs');

    trial = await user.startClouds();
    expect(trial.output).not.toMatch(/^member \d.*(drift|alarm)/m);
    expect(readdirSync(join(user.folder, '.data/clouds')).filter((name) => name.startsWith('run-'))).toHaveLength(1);
    expect(await user.cli.output('cloud sync check')).toContain('All environments are equal (3');
    expect(await user.cli.output('mirror status aws')).not.toContain('repaired');
    expect(await user.run(proposedBy(trial).at(-1)!)).toContain('has adopted 4 objects');
  });

  test('a trial with clouds reports the end of its emulator, and Ctrl-C leaves neither a process nor data', async () => {
    const all = descendantsOf(trial.pid);
    process.kill(processes('moto.server')[0]!, 'SIGKILL');
    await until(() => trial.output.includes('the imitation of AWS has ended'));
    await user.cli.runAll('set shop/prod LOG_LEVEL=warn', 'mirror wait azure google');
    await trial.stop();
    expect(await trial.exitCode()).toBe(0);
    expect(all.filter(isAlive)).toEqual([]);
    expect(readdirSync(join(user.folder, '.data/clouds'))).toEqual([]);
  });
});
