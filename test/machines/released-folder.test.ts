import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { softwareVersion } from '../../apps/cli/src/version.ts';
import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { describeWhere } from '../support/capability.ts';

jest.setTimeout(900_000);

const flags = '--yes --settle 0s --wait 90s --ssh-user operator';
let lab: Lab;

async function expectService(version: string): Promise<void> {
  expect(await lab.sh('env-cli get shop PIN --reveal --timeout 1m')).toBe('1234\n');
  expect(await lab.sh('env-cli cluster status -o json')).toContain(`"version": "${version}"`);
}

// The tests continue with the state of the previous ones.
describeWhere('a folder and a member of 0.5.0', labMissing(), () => {
  beforeAll(async () => {
    lab = await Lab.start(1, { release: '0.5.0' });
    await lab.sh(
      `env-cli-0.5.0 cluster init prod --machines 10.0.0.1 --admin alice && env-cli-0.5.0 cluster apply prod ${flags}`,
    );
    await lab.sh('env-cli-0.5.0 set shop --create --secret PIN=1234 --timeout 1m');
    await lab.sh('env-cli-0.5.0 backup released.backup && cp -a prod released');
  });
  afterAll(() => lab.close());

  test('a folder of 0.5.0 needs no change, and can be upgraded and rolled back', async () => {
    expect(await lab.sh(`env-cli cluster apply prod ${flags} --dry-run`)).toContain('no change');
    await lab.sh(`env-cli cluster upgrade prod ${flags}`);
    await expectService(softwareVersion());
    await lab.sh(`env-cli cluster upgrade prod ${flags} --rollback`);
    await expectService('0.5.0');
  });

  test('a folder and a backup of 0.5.0 restore a lost machine, which can then be upgraded', async () => {
    await lab.machine(1).destroy();
    await lab.machine(1).powerOn();
    await lab.sh(`env-cli cluster restore released --from released.backup ${flags}`);
    await expectService('0.5.0');
    await lab.sh(`env-cli cluster upgrade released ${flags}`);
    await expectService(softwareVersion());
  });
});
