import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import type { Report } from '../../../apps/cli/src/verbs/doctor/report.ts';
import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { describeWhere } from '../../support/capability.ts';
import { jobMsMax } from './key-jobs.ts';

jest.setTimeout(jobMsMax);

describeWhere('the commands that doctor proposes for unfinished work on a machine', labMissing(), () => {
  let lab: Lab;
  beforeAll(async () => {
    lab = await Lab.start(1);
    await lab.sh('env-cli cluster init prod --machines 10.0.0.1 --admin alice && env-cli cluster apply prod');
  });
  afterAll(() => lab.close());

  /** The command that doctor proposes for a finding, or undefined without that finding. */
  async function proposalFor(id: string): Promise<string | undefined> {
    const { checks } = JSON.parse((await lab.run('env-cli doctor --timeout 1m -o json')).stdout) as Report;
    const findings = checks.flatMap((check) => check.findings);
    expect(findings.filter(({ state }) => state === 'not-checked' || state === 'problem').map((each) => each.id)).toEqual(
      findings.filter((each) => each.id === 'backup-age-unknown').map((each) => each.id),
    );
    return findings.find((finding) => finding.id === id)?.next.replace('FOLDER', 'prod');
  }

  test('the proposed command enables a disabled unit', async () => {
    expect(await proposalFor('unit-disabled')).toBeUndefined();
    await lab.machine(1).sh('systemctl disable env-cli-server');
    const next = await proposalFor('unit-disabled');
    expect(next).toBe('env-cli cluster apply prod');
    await lab.sh(next!);
    expect(await proposalFor('unit-disabled')).toBeUndefined();
  });

  test('the proposed command removes the old master key after an interrupted rotation', async () => {
    await lab.runUntil('env-cli cluster rotate-master-key prod --settle 0s --yes', (text) =>
      text.includes('Removing the old master key'),
    );
    await lab.sh(`${(await proposalFor('master-key-old'))!} --settle 0s --yes`);
    expect(await proposalFor('master-key-old')).toBeUndefined();
  });

  test('the proposed command for a second CA locks out no client, and names those that its retirement would', async () => {
    await lab.sh('env-cli certs user bob --directory prod/certs && env-cli cluster renew prod --new-ca --settle 0s --yes');
    const next = (await proposalFor('ca-not-retired'))!;
    expect(await lab.sh(`${next} 2>&1`)).toContain('bob: ends with the old CA');
    expect(await proposalFor('ca-not-retired')).toBe(next);
    await lab.sh(next.replace('--dry-run', '--settle 0s --yes'));
    expect(await proposalFor('ca-not-retired')).toBeUndefined();
  });
});
