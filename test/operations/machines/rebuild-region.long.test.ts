import { issue } from '@env-cli/certificates';
import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { CertificateFolder } from '../../../apps/cli/src/certificates/certificate-folder.ts';
import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { describeWhere } from '../../support/capability.ts';

jest.setTimeout(600_000);
const waitMsMax = 60_000;

describeWhere('new machines for a region of one member', labMissing(), () => {
  let lab: Lab;
  const expectUsToShow = (command: string, text: string) =>
    until(async () => (await lab.run(`env-cli --context us ${command}`)).stdout.includes(lab.local(text)), waitMsMax);

  beforeAll(async () => {
    lab = await Lab.start(4);
    await lab.sh(`set -e
      env-cli cluster init eu --machines 10.0.0.1 --admin alice --region eu
      env-cli cluster init us --machines 10.0.0.2 --admin alice --region us --federation eu
      env-cli cluster apply eu --settle 1ms
      env-cli cluster apply us --settle 1ms
      export ENV_CLI_CONTEXT=eu
      env-cli create shop/app
      env-cli placement set shop/
      env-cli backup eu.backup
      env-cli set shop/app KEY=newer`);
    await expectUsToShow('get shop/app --reveal', 'newer');
  });
  afterAll(() => lab.close());

  test('a drill takes the certificate of the region from the folder', async () => {
    expect(await lab.sh('env-cli backup drill eu --from eu.backup')).toContain('region eu');
  });

  test('another region learns the address of a replacement', async () => {
    await lab.sh('env-cli cluster replace eu 1 10.0.0.3 --settle 1ms');
    await expectUsToShow('region list', '10.0.0.3:7361');
  });

  test('a region that is restored at a new address with expired certificates rejoins with the newer writes of its copy', async () => {
    await lab.machine(3).destroy();
    const [certs, past] = [new CertificateFolder(lab.path('eu/certs')), new Date(2020, 0)];
    const federation = new CertificateFolder(certs.path, 'federation-ca').authority();
    certs.write('user-alice', await issue(certs.authority(), { user: 'alice' }, 1, past));
    new CertificateFolder(lab.path('eu/member-2')).write(
      'region',
      await issue(federation, { region: 'eu', jurisdictions: [] }, 1, past),
    );
    const restore = 'env-cli cluster restore eu --from eu.backup --machines 10.0.0.4 --settle 1ms --wait 1m';
    expect(await lab.runUntil(restore, (line) => line.includes('==> Updating'))).toMatchObject({ isKilled: true });
    await lab.machine(4).sh('mv /var/lib/env-cli/identity /var/lib/');
    await expect(lab.sh(restore)).rejects.toThrow('has lost the restored data');
    await lab.machine(4).sh('mv /var/lib/identity /var/lib/env-cli/');
    await lab.sh(restore);
    expect(await lab.sh('env-cli --context eu get shop/app --reveal')).toContain('newer');
    await lab.sh('env-cli --context eu set shop/app KEY=rejoined');
    await expectUsToShow('get shop/app --reveal', 'rejoined');
  });
});
