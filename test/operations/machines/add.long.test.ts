import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import type { Report } from '../../../apps/cli/src/verbs/doctor/report.ts';
import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { describeWhere } from '../../support/capability.ts';

jest.setTimeout(900_000);

const add = (words: string): string => `env-cli cluster add prod ${words} --settle 1ms`;
const two = '--machines 10.0.0.2,10.0.0.3 --locations b,c';

describeWhere('cluster add with an upgraded folder of 0.5.0', labMissing(), () => {
  let lab: Lab;
  const folderState = () => lab.sh('find prod -type f ! -path "*/package/*" ! -name sent-states | sort | xargs sha256sum');

  async function voters(): Promise<Record<number, string>> {
    const { members } = JSON.parse(await lab.sh('env-cli member list -o json --timeout 1m')) as {
      members: { memberId: number; role: string; region: string }[];
    };
    return Object.fromEntries(members.map(({ memberId, role, region }) => [memberId, role === 'learner' ? role : region]));
  }

  beforeAll(async () => {
    lab = await Lab.start(4, { release: '0.5.0' });
    await lab.sh(`set -e
      env-cli-0.5.0 cluster init prod --machines 10.0.0.1 --admin alice --locations a
      printf '\\377\\000own' >prod/member-1/own.bin
      env-cli-0.5.0 cluster apply prod --settle 1ms
      env-cli cluster upgrade prod --allow-outage
      env-cli set app KEY=hush --secret --create`);
  });
  afterAll(() => lab.close());

  test('a dry run and each refusal of an addition change nothing', async () => {
    const before = await folderState();
    expect(await lab.sh(add(`${two} --dry-run`))).toContain(lab.local('Member 3 on 10.0.0.3 becomes a voter'));
    const refusals = {
      '--machines 10.0.0.2,10.0.0.3': 'the members have locations',
      '--machines 10.0.0.1,10.0.0.2 --locations a,b': 'is the machine of member 1',
      '--machines 10.0.0.2 --locations b': 'two voters stop when either one fails',
    };
    for (const [words, reason] of Object.entries(refusals)) await expect(lab.sh(add(words))).rejects.toThrow(reason);
    await lab.machine(1).sh('echo edit >/etc/env-cli/edit.txt');
    await expect(lab.sh(add(two))).rejects.toThrow('would lack: edit.txt');
    await lab.machine(1).sh('rm /etc/env-cli/edit.txt');
    expect(await folderState()).toBe(before);
    expect(await lab.machine(2).sh('ls /etc /opt')).not.toContain('env-cli');
  });

  test('one member grows to three voters although the addition is killed at each step', async () => {
    const steps = await lab.killAtEachStep(add(two), /==> .*/);
    expect(steps).toContain('==> Adding member 2 and member 3 to the cluster');
    expect(await voters()).toEqual({ 1: 'a', 2: 'b', 3: 'c' });
    expect(await lab.sh('env-cli get app --reveal -e 10.0.0.3:7371')).toContain('hush');
    expect(await lab.machine(3).sh('od -An -tx1 /etc/env-cli/own.bin')).toBe(' ff 00 6f 77 6e\n');
    expect(await lab.sh('cat config/env-cli/*.*')).toContain(lab.local('10.0.0.1:7371,10.0.0.2:7371,10.0.0.3:7371'));
    expect(await lab.run(add(two))).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('already has a voter') });
  });

  test('a cancellation undoes an addition whose machine the leader cannot reach', async () => {
    const before = await folderState();
    await expect(lab.sh(add('--machines 10.0.0.4 --locations a'))).rejects.toThrow('survive the loss of the region a');
    const chain = 'type filter hook input priority 0; iifname != lo tcp dport 7381 reject;';
    await lab.machine(4).sh(`nft "table ip wall { chain in { ${chain} }; }"`);
    const { stdout, stderr } = await lab.run(add('--machines 10.0.0.4 --locations d'));
    expect(stdout).toContain('4 voters survive no more failures than 3');
    expect(stderr).toMatch(/cluster add \S+ --cancel.*is not waiting at \S+:7381/s);
    await expect(lab.sh('env-cli cluster apply prod')).rejects.toThrow('has an unfinished job');
    await expect(lab.sh(add('--machines 10.0.0.4 --locations e'))).rejects.toThrow('another addition is unfinished');
    // Now the member joins, so that the cancellation must remove it from the cluster.
    await lab.machine(4).sh('nft delete table ip wall');
    await lab.runUntil(add('--machines 10.0.0.4 --locations d'), (line) => line.includes('==> Waiting'));
    expect(await lab.killAtEachStep(add('--cancel'), /==> \w+/)).toEqual(['==> Removing', '==> Stopping']);
    expect([await folderState(), await voters()]).toEqual([before, { 1: 'a', 2: 'b', 3: 'c' }]);
    expect(await lab.machine(4).sh('ls -A /etc/env-cli')).toBe('member.toml\n');
  });

  test('apply, upgrade, renew and doctor treat the added members like the first one', async () => {
    expect((await lab.sh('env-cli cluster apply prod --dry-run')).match(/: no change/g)).toHaveLength(3);
    expect((await lab.sh('env-cli cluster upgrade prod --settle 1ms')).match(/: no change/g)).toHaveLength(3);
    const certificate = () => lab.machine(3).sh('cat /etc/env-cli/member.pem');
    const before = await certificate();
    await lab.sh('env-cli cluster renew prod --settle 1ms');
    expect(await certificate()).not.toBe(before);
    const { checks } = JSON.parse((await lab.run('env-cli doctor --timeout 1m -o json')).stdout) as Report;
    const failed = checks.flatMap(({ findings }) => findings).filter(({ state }) => ['not-checked', 'problem'].includes(state));
    expect(failed.filter(({ id }) => id !== 'backup-age-unknown')).toEqual([]);
    await lab.machine(1).powerOff();
    await lab.sh('env-cli set app AFTER=loss --timeout 1m');
  });
});
