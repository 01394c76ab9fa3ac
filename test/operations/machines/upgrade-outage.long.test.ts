import { writeFileSync } from 'node:fs';

import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { softwareVersion } from '../../../apps/cli/src/version.ts';
import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { describeWhere } from '../../support/capability.ts';

jest.setTimeout(900_000);

const upgrade = 'env-cli cluster upgrade prod --settle 0s';
const [released, own] = ['0.7.0', softwareVersion()] as const;
let lab: Lab;
/** The command that the refusal names. */
let way: string;

function installedVersions(): Promise<string[]> {
  return Promise.all(lab.machines.map(async (machine) => /\d+\.\d+\.\d+/.exec(await machine.sh('env-cli-server --version'))![0]));
}

// The tests continue with the state of the previous ones.
describeWhere(`cluster upgrade of members of ${released}`, labMissing(), () => {
  beforeAll(async () => {
    lab = await Lab.start(3, { release: released });
    await lab.sh(`set -e
      env-cli-${released} cluster init prod --machines 10.0.0.1,10.0.0.2,10.0.0.3 --admin alice
      env-cli-${released} cluster apply prod --settle 0s
      env-cli-${released} set shop --create --secret PIN=1234 --timeout 1m
      env-cli-${released} cluster level --hold`);
  });
  afterAll(() => lab.close());

  test('an upgrade from below the floor is refused even with --yes, changes nothing, and names the way', async () => {
    const { exitCode, stderr } = await lab.run(`cp -a prod before; ${upgrade} --yes`);
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining('cannot restart one at a time')]);
    expect(await lab.sh('diff -r prod before')).toBe('');
    way = /run '(env-cli cluster upgrade \S+ --allow-outage)'/.exec(stderr)![1]!;
  });

  test('an upgrade with an outage can be rolled back while the earlier members have the majority', async () => {
    // An edit during the job stops it at the turn of that machine.
    const { stderr } = await lab.runUntil(way, (line) => {
      if (line.includes('==> Starting member 1')) writeFileSync(`${lab.machine(2).disk}/etc/env-cli/edit`, '');
      return false;
    });
    expect(stderr).toMatch(/is verified.*was edited during this job/s);
    expect(await installedVersions()).toEqual([own, released, released]);
    expect((await lab.run('env-cli cluster apply prod')).stderr).toContain("'env-cli cluster upgrade prod --allow-outage'");
    await lab.sh(`${upgrade} --rollback`);
    expect(await installedVersions()).toEqual([released, released, released]);
  });

  test('once a majority is upgraded, a rollback is refused, and names a backup that the earlier version reads', async () => {
    await lab.runUntil(way, (line) => line.includes('==> Starting member 3'));
    const { stderr } = await lab.run(`${upgrade} --rollback`);
    const backup = /raise the feature level to 8.* restore (\S+)/.exec(stderr)?.[1];
    expect(await lab.sh(`env-cli-${released} backup verify ${backup}`)).toContain('is valid');
  });

  test('the interrupted upgrade continues without a further backup, and keeps the data', async () => {
    expect((await lab.run(way)).stderr).toContain(`The feature level is 8, so no member can return to ${released}.`);
    expect(await installedVersions()).toEqual([own, own, own]);
    expect(await lab.sh('ls prod/backups | wc -l; env-cli get shop PIN --reveal')).toBe('2\n1234\n');
  });
});
