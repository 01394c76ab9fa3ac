import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { softwareVersion } from '../../../apps/cli/src/version.ts';
import { alteredRefusal, withAlteredPackage } from '../deploy/machines/altered-package.ts';
import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { billedFor, installedBelow, specOf } from '../../manual/readme/bill-of-materials.ts';
import { describeWhere } from '../../support/capability.ts';
import { packedFile } from '../../support/packed.ts';

jest.setTimeout(900_000);

const flags = '--yes --settle 0s --wait 90s --ssh-user operator';
let lab: Lab;

const installed = (): string[] => installedBelow(`${lab.machine(1).disk}/opt/env-cli`);

async function expectService(version: string): Promise<void> {
  const program = version === softwareVersion() ? 'env-cli' : `env-cli-${version}`;
  expect(await lab.sh(`${program} get shop PIN --reveal --timeout 1m`)).toBe('1234\n');
  expect(await lab.sh(`${program} cluster status -o json`)).toContain(`"version": "${version}"`);
}

// The tests continue with the state of the previous ones.
describeWhere('a folder and a member of 0.5.0', labMissing(), () => {
  beforeAll(async () => {
    lab = await Lab.start(1, { release: '0.5.0' });
    await lab.sh(
      `env-cli-0.5.0 cluster init prod --machines 10.0.0.1 --admin alice && env-cli-0.5.0 cluster apply prod ${flags}`,
    );
    await lab.sh('env-cli-0.5.0 set shop --create --secret PIN=1234 --timeout 1m');
    await lab.sh('env-cli-0.5.0 backup released.backup && cp -a prod released && cp -a prod begun');
  });
  afterAll(() => lab.close());

  test('a folder that was fetched from a member of 0.5.0 needs no change, also for that version', async () => {
    await lab.sh('env-cli cluster fetch fetched --machines 10.0.0.1');
    for (const program of ['env-cli', 'env-cli-0.5.0'])
      expect(await lab.sh(`${program} cluster apply fetched ${flags} --dry-run`)).toContain('no change');
  });

  test('an upgrade refuses an altered package, and the member of 0.5.0 keeps running', async () => {
    // npm may have chosen the locked versions for 0.5.0. The upgrade would then download nothing.
    const record = '/opt/env-cli/node_modules/.package-lock.json';
    await lab.machine(1).sh(`mv ${record} /root/record`);
    const state = (): Promise<string> =>
      lab.machine(1).sh('systemctl show -p MainPID env-cli-server; find /opt/* /etc/env-cli* -printf "%C@ %p\n"');
    const before = await state();
    const { stderr } = await withAlteredPackage(lab, () => lab.run(`env-cli cluster upgrade prod ${flags} --allow-outage`));
    expect(stderr).toMatch(alteredRefusal);
    expect([await state(), await lab.sh('diff -r prod released')]).toEqual([before, '']);
    await lab.machine(1).sh(`mv /root/record ${record}`);
  });

  test('a folder of 0.5.0 needs no change, and its upgrade installs the locked packages', async () => {
    expect(await lab.sh(`env-cli cluster apply prod ${flags} --dry-run`)).toContain('no change');
    await lab.sh(`env-cli cluster upgrade prod ${flags} --allow-outage`);
    await expectService(softwareVersion());
    await lab.sh(`tar -xf '${await packedFile('full')}' package/dist/sbom.cdx.json`);
    expect(installed()).toEqual(billedFor(lab.path('package')).map(specOf).toSorted());
  });

  test('a folder and a backup of 0.5.0 restore a lost machine, which is then a survivor, and is upgraded', async () => {
    await lab.machine(1).destroy();
    await lab.machine(1).powerOn();
    await lab.sh(`env-cli cluster restore released --from released.backup ${flags}`);
    await expectService('0.5.0');
    await lab.sh(`env-cli-0.5.0 set shop LATER=1 && env-cli cluster restore released ${flags} 2>&1 | grep 'has a leader'`);
    await lab.machine(1).sh('systemctl stop env-cli-server');
    await lab.sh(`env-cli cluster restore released ${flags}`);
    expect(await lab.sh('env-cli-0.5.0 get shop LATER')).toBe('1\n');
    await lab.sh(`env-cli cluster upgrade released ${flags} --allow-outage`);
    await expectService(softwareVersion());
  });

  test('a restore that 0.5.0 began continues', async () => {
    await lab.machine(1).destroy();
    await lab.machine(1).powerOn();
    const restore = `cluster restore begun --from released.backup ${flags}`;
    const killed = await lab.runUntil(`env-cli-0.5.0 ${restore}`, (line) => line.includes('==> Restoring member'));
    expect(killed.isKilled).toBe(true);
    expect(await lab.sh(`env-cli ${restore}`)).toMatch(/The restore of .* continues/);
    await expectService('0.5.0');
  });
});
