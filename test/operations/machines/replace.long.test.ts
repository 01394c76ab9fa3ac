import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { Machine } from '../../../apps/cli/src/programs/machines/machine.ts';
import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { describeWhere } from '../../support/capability.ts';

jest.setTimeout(900_000);

const replace = (words: string): string => `env-cli cluster replace prod ${words} --settle 1ms`;

describeWhere('cluster replace with an upgraded folder of 0.4.0', labMissing(), () => {
  let lab: Lab;
  const folderState = () => lab.sh('find prod -type f ! -path "*/package/*" | sort | xargs sha256sum');
  const state = async (): Promise<string> => (await folderState()).replace(/^.*sent-states\n/m, '');

  async function voters(): Promise<Record<number, string>> {
    const { members } = JSON.parse(await lab.sh('env-cli member list -o json')) as {
      members: { memberId: number; role: string; region: string }[];
    };
    return Object.fromEntries(members.map(({ memberId, role, region }) => [memberId, role === 'learner' ? role : region]));
  }

  beforeAll(async () => {
    lab = await Lab.start(4, { release: '0.4.0' });
    await lab.sh(`set -e
      env-cli-0.4.0 cluster init prod --machines 10.0.0.1,10.0.0.2,10.0.0.3 --admin alice
      for n in 1 2 3; do printf '\\n# Our sites.\\n[location]\\nregion = "site-%s"\\n' $n >>prod/member-$n/member.toml; done
      prod/install-all
      env-cli-0.4.0 create app --timeout 1m
      env-cli cluster upgrade prod --allow-outage
      env-cli set app KEY=hush --secret`);
  });
  afterAll(() => lab.close());

  test('a dry run and each refusal of a replacement change nothing', async () => {
    const before = await folderState();
    expect(await lab.sh(replace('3 10.0.0.4 --dry-run'))).toContain(lab.local('Member 4 on 10.0.0.4 replaces member 3'));
    const refusals = { '9 10.0.0.4': 'has no member 9', '3 10.0.0.2': 'machine of member 2', '3 10.0.0.3': 'with its data' };
    for (const [words, reason] of Object.entries(refusals)) await expect(lab.sh(replace(words))).rejects.toThrow(reason);
    await expect(lab.sh(replace('3 10.0.0.4 --location site-1'))).rejects.toThrow('survive the loss of the region site-1');
    await lab.sh(replace("3 10.0.0.4 --location site-1 --force 'lose redundancy' --dry-run"));
    const otherJob = await Machine.connect(lab.machine(1).host, 'root', lab.env);
    const { stderr } = await lab.run(replace('3 10.0.0.4'));
    await otherJob.close();
    expect(stderr).toContain('another job works on');
    await lab.machine(3).sh('mkdir /etc/env-cli.bak; echo own >/etc/env-cli/own.txt');
    await expect(lab.sh(replace('3 10.0.0.4'))).rejects.toThrow('would lack: own.txt');
    await lab.machine(3).sh('mv /etc/env-cli/own.txt /etc/env-cli.bak/');
    expect(await folderState()).toBe(before);
    expect(await lab.machine(4).sh('ls /etc /opt')).not.toContain('env-cli');
  });

  test('the old host cancels a replacement whose new machine is blocked, with a kill at each step', async () => {
    const before = await state();
    await lab.runUntil(replace('3 10.0.0.4'), (line) => line.includes('==> Starting'));
    const chain = 'type filter hook input priority 0; iifname != lo tcp dport 7381 reject;';
    await lab.machine(4).sh(`nft "table ip wall { chain in { ${chain} }; }"`);
    expect((await lab.run(replace('3 10.0.0.4'))).stderr).toMatch(/==> Replacing member 3.*is not waiting at \S+:7381/s);
    expect(await lab.killAtEachStep(replace('3 10.0.0.3'), /==> \w+/)).toEqual(['==> Stopping']);
    expect([await state(), await voters()]).toEqual([before, { 1: 'site-1', 2: 'site-2', 3: 'site-3' }]);
    expect(await lab.machine(4).sh('nft delete table ip wall; ls -A /etc/env-cli')).toBe('member.toml\n');
    expect((await lab.sh('env-cli cluster apply prod --dry-run')).match(/: no change/g)).toHaveLength(3);
    await lab.machine(4).destroy();
    await lab.machine(4).powerOn();
  });

  test('the replacement of the running leader ends although it is killed at each step', async () => {
    await lab.sh('env-cli cluster transfer-leader 3');
    const steps = await lab.killAtEachStep(replace('3 10.0.0.4'), /==> .*/);
    expect(steps).toContain('==> Replacing member 3 by member 4');
    expect(await voters()).toEqual({ 1: 'site-1', 2: 'site-2', 4: 'site-3' });
    expect(await lab.sh('env-cli get app --reveal -e 10.0.0.4:7371')).toContain('hush');
    expect(await lab.machine(3).sh('ls -A /etc/env-cli; systemctl is-enabled env-cli-server || true')).toBe(
      'member.toml\ndisabled\n',
    );
    expect(await lab.machine(4).sh('cat /etc/env-cli/member.toml')).toContain('# Our sites.');
    expect(await lab.machine(3).sh('ls /etc/env-cli.bak')).toBe('own.txt\n');
    expect(await folderState()).not.toMatch(/member-3|unfinished/);
    expect(await lab.sh('cat config/env-cli/*.*')).toContain(lab.local('10.0.0.1:7371,10.0.0.2:7371,10.0.0.4:7371'));
    expect((await lab.run(replace('3 10.0.0.4'))).stderr).toContain('already removed');
  });

  test('a lost member is replaced at another location, after an attempt with its reinstalled machine has failed', async () => {
    for (const machine of [lab.machine(2), lab.machine(3)]) await machine.destroy().then(() => machine.powerOn());
    const marker = '{"verb":"renew","words":["--retire-old-ca"]}';
    await lab.sh(`echo '${marker}' >prod/unfinished-job.json`);
    await lab.runUntil(replace('2 10.0.0.2'), (line) => line.includes('==> Replacing'));
    await lab.machine(2).destroy();
    expect(await lab.run(replace("2 10.0.0.3 --location site-1 --force 'lose redundancy'"))).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('may still have the keys of member 2'),
    });
    expect(await voters()).toEqual({ 1: 'site-1', 4: 'site-3', 6: 'site-1' });
    expect(await lab.sh('cat prod/unfinished-job.json; rm prod/unfinished-job.json')).toContain(marker);
  });

  test('a member that has lost its data is replaced on its machine, and apply then finds no difference', async () => {
    await lab.machine(1).sh('systemctl stop env-cli-server && rm -r /var/lib/private/env-cli');
    await lab.sh(
      'cp -a prod outdated; cp -a prod keyless; rm outdated/sent-states; echo "# Earlier." >>outdated/member-4/member.toml',
    );
    await lab.sh('head -c 32 /dev/urandom >keyless/member-1/master.key');
    await expect(lab.sh('env-cli cluster replace outdated 1 10.0.0.1')).rejects.toThrow('is outdated');
    await expect(lab.sh('env-cli cluster replace keyless 1 10.0.0.1')).rejects.toThrow('lacks the master key');
    expect(await lab.machine(1).sh('ls /etc/env-cli')).toContain('master.key');
    expect(await lab.run(replace('1 10.0.0.1'))).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('need no change'),
    });
    expect(await voters()).toEqual({ 4: 'site-3', 6: 'site-1', 7: 'site-1' });
    expect((await lab.sh('env-cli cluster apply prod --dry-run')).match(/: no change/g)).toHaveLength(3);
  });
});
