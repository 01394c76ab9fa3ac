import { readFileSync } from 'node:fs';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { softwareVersion } from '../../../apps/cli/src/version.ts';
import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { describeWhere } from '../../support/capability.ts';

jest.setTimeout(900_000);

const flags = '--settle 0s --wait 90s --ssh-user operator';
const upgrade = `env-cli cluster upgrade prod ${flags}`;
const step = /(?<===> )\w+( member \d)?/;
const [released, own] = ['0.8.0', softwareVersion()];
let lab: Lab;

/** Of the running processes, sorted. Asks again only if a member has missed the time limit, as on a busy machine. */
function versions(): Promise<string[]> {
  return until(async () => {
    const status = await lab.sh('env-cli cluster status -o json');
    return !status.includes('no response within 2 s') && (status.match(/(?<="version": ?")[^"]+/g) ?? []).toSorted();
  });
}

// The tests continue with the state of the previous ones.
describeWhere('cluster upgrade', labMissing(), () => {
  beforeAll(async () => {
    lab = await Lab.start(3, { release: '0.8.0' });
    await lab.sh('env-cli-0.8.0 cluster init prod --machines 10.0.0.1,10.0.0.2,10.0.0.3 --admin alice');
    await lab.sh('env-cli-0.8.0 cluster apply prod --settle 0s');
    await lab.sh('env-cli-0.8.0 create shop/prod COLOR=blue --timeout 1m && cp -a prod outdated');
  });
  afterAll(() => lab.close());

  test('an edit on a machine is refused, and an edit of the folder needs no flag', async () => {
    await lab.machine(1).sh("echo '# by hand' >>/etc/env-cli/member.toml");
    expect((await lab.run(upgrade)).stderr).toContain('/etc/env-cli/member.toml was edited');
    await lab.sh("echo '# by hand' >>prod/member-1/member.toml; sed -i s/=65536/=4096/ prod/member-2/*.service");
    const plan = await lab.sh(`env-cli cluster apply prod ${flags} --dry-run`);
    expect(plan).toMatch(/restart\n.*started: member.toml\n.*restart\n {2}send: env-cli-server.service\n.*no change\n$/);
  });

  test('other verbs name a half-finished upgrade, and a rollback ends it, with a kill at each step', async () => {
    let restarts = 0;
    const half = await lab.runUntil(upgrade, (line) => line.includes('Restarting') && ++restarts === 2);
    expect(half).toMatchObject({ isKilled: true, stderr: expect.stringMatching(/is verified.*Restarting/s) });
    expect((await lab.run('env-cli cluster apply prod')).stderr).toContain("First run 'env-cli cluster upgrade prod'");
    const steps = await lab.killAtEachStep(`${upgrade} --rollback`, step);
    expect(steps.join()).toMatch(/^Sending,Writing,Restarting/);
    expect(await versions()).toEqual([released, released, released]);
    expect(await lab.sh('diff -r prod/member-3 outdated/member-3')).toBe('');
  });

  test('an upgrade keeps the data and the edits of the unit, with a kill at each step', async () => {
    const steps = await lab.killAtEachStep(upgrade, step);
    expect(steps.join()).toMatch(/^Sending,Taking,Writing(,Restarting member \d){3}$/);
    expect(await versions()).toEqual([own, own, own]);
    expect(await lab.sh('env-cli get shop/prod')).toContain('blue');
    expect(await lab.machine(2).sh('systemctl cat env-cli-server')).toMatch(/member\.env.*LimitNOFILE=4096/s);
    const { stderr } = await lab.run(upgrade);
    expect(stderr).toMatch(
      /already has version.*\nAll members.*\n.*--rollback' returns to 0.8.0 with Node.js \S+ until the feature level rises.*--hold/,
    );
  });

  test('a copy of the folder from before the upgrade cannot undo it, even with --overwrite', async () => {
    expect((await lab.run('env-cli cluster apply outdated --overwrite')).stderr).toContain(`has version ${own}`);
  });

  test('after the feature level has risen, a rollback is refused and names a valid backup', async () => {
    await lab.sh('env-cli cluster level --raise');
    const { stderr } = await lab.run(`${upgrade} --rollback`);
    const backup = /has risen.* restore (\S+)/.exec(stderr)?.[1];
    expect(await lab.sh(`env-cli-0.8.0 backup verify ${backup}`)).toContain('is valid');
    expect(await versions()).toEqual([own, own, own]);
  });

  test('an upgrade names a member that the folder lacks', async () => {
    const { stderr } = await lab.run(`cp -a prod short; sed -i 3d short/machines; ${upgrade.replace('prod', 'short')}`);
    expect(stderr).toMatch(/The members of the folder run .*\nWarning: member 3 is not in the folder/);
  });

  test('a copy of the folder from before the upgrade replaces a machine with the version of this program', async () => {
    await lab.machine(3).destroy();
    await lab.machine(3).powerOn();
    const plan = await lab.sh(`cp -a outdated copy; env-cli cluster replace copy 3 10.0.0.3 --overwrite ${flags}`);
    expect([plan, await versions()]).toEqual([expect.stringContaining(`The folder gets version ${own}`), [own, own, own]]);
  });

  test('a copy of the folder from before the upgrade restores a newer backup, with another administrator', async () => {
    await lab.sh('env-cli backup newer.backup; env-cli certs user bob --directory outdated/certs');
    await Promise.all(lab.machines.map((machine) => machine.destroy().then(() => machine.powerOn())));
    await lab.sh(`env-cli cluster restore outdated --from newer.backup --access-admin bob ${flags}`);
    const asBob = '--cert outdated/certs/user-bob.pem --key outdated/certs/user-bob-key.pem';
    expect(await lab.sh(`env-cli get shop/prod ${asBob}`)).toContain('blue');
    expect((await lab.run('env-cli get shop/prod')).stderr).toContain('alice');
    expect(await lab.machine(1).sh('env-cli-server --version; systemctl cat env-cli-server')).toMatch(
      new RegExp(`${own}.*member\\.env`, 's'),
    );
  });

  test('the commands of docs/guide/upgrading.md restore the earlier version from the backup of the upgrade', async () => {
    await Promise.all(lab.machines.map((machine) => machine.destroy().then(() => machine.powerOn())));
    const [commands] = /^for member .*\n.*/m.exec(readFileSync('docs/guide/upgrading.md', 'utf8'))!;
    await lab.sh(commands.replace('BACKUP', '$(ls prod/backups/* | tail -1)').replace('HOSTS', '10.0.0.1,10.0.0.2,10.0.0.3'));
    expect(await versions()).toEqual([released, released, released]);
    expect(await lab.sh('env-cli get shop/prod')).toContain('blue');
  });
});
