import { readFileSync, writeFileSync } from 'node:fs';

import { type Holder, issue } from '@env-cli/certificates';
import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { describeWhere } from '../../support/capability.ts';
import { checksums, installRelease, jobMsMax, killInEachRound } from './key-jobs.ts';

const renew = 'env-cli cluster renew prod --settle 0s';
const get = 'env-cli get shop PIN --reveal';
/** Long enough for the start of the members. */
const validityMs = 30_000;

const getWith = (trust: string, user: string): string =>
  `${get} --ca ${trust}/ca.pem --cert ${user}/user-alice.pem --key ${user}/user-alice-key.pem`;

describeWhere('cluster renew with an upgraded folder of 0.4.0', labMissing(), () => {
  let lab: Lab;
  beforeAll(async () => {
    lab = await Lab.start(3, { release: '0.4.0' });
    await installRelease(lab);
  }, jobMsMax);
  afterAll(() => lab.close(), jobMsMax);

  const read = (file: string): string => readFileSync(lab.path(file), 'utf8');
  const killed = (flag: string, check: string) =>
    killInEachRound(lab, `${renew} ${flag}`, 'prod/member-1/ca.pem', () => lab.sh(check));

  async function expectFolderInUse(): Promise<void> {
    for (const [at, machine] of lab.machines.entries())
      expect(await machine.sh('cd /run/credentials/env-cli-server.service && cat ca.pem member.pem')).toBe(
        read('prod/certs/ca.pem') + read(`prod/certs/member-${at + 1}.pem`),
      );
    expect(await lab.sh('cd config/env-cli/certs/prod-* && cat ca.pem cert.pem')).toBe(
      read('prod/certs/ca.pem') + read('prod/certs/user-alice.pem'),
    );
    expect(await lab.sh(get)).toContain('4711');
  }

  test(
    'a dry run and a refused renewal change nothing',
    async () => {
      const before = await checksums(lab);
      expect(await lab.sh(`${renew} --new-ca --dry-run`)).toContain('member.pem');
      expect(await lab.run(`${renew} --retire-old-ca`)).toMatchObject({ exitCode: 1 });
      await lab.machine(3).sh('systemctl stop sshd');
      const unreachable = await lab.run(renew);
      await lab.machine(3).sh('systemctl start sshd');
      expect(unreachable).toMatchObject({ exitCode: 5, stderr: expect.stringContaining(lab.machine(3).host) });
      await lab.sh('cp -a prod short && sed -i 3d short/machines');
      for (const leader of [1, 3]) {
        await lab.sh(`env-cli cluster transfer-leader ${leader}`);
        expect((await lab.run('env-cli cluster renew short --new-ca')).stderr).toContain('lacks member 3');
      }
      expect(await checksums(lab)).toBe(before);
    },
    jobMsMax,
  );

  test(
    'a renewal ends the outage after all certificates have expired, with a lost machine and a kill at each step',
    async () => {
      const authority = { certificate: read('prod/certs/ca.pem'), key: read('prod/certs/ca-key.pem') };
      const shorten = async (holder: Holder, ...names: readonly string[]): Promise<void> => {
        const { certificate, key } = await issue(authority, holder, validityMs / 86_400_000);
        for (const name of names) {
          writeFileSync(lab.path(`${name}.pem`), certificate);
          writeFileSync(lab.path(`${name}-key.pem`), key);
        }
      };
      await shorten({ user: 'alice' }, 'prod/certs/user-alice');
      for (const id of [1, 2, 3]) {
        await shorten(
          { memberId: id, hosts: [lab.machine(id).host] },
          `prod/member-${id}/member`,
          `.disks/${id}/etc/env-cli/member`,
        );
        await lab.machine(id).sh('systemctl restart --no-block env-cli-server');
      }
      const endMs = Date.now() + validityMs;
      await until(() => Date.now() > endMs, 2 * validityMs);
      // This member now refuses to start. The other two run without a quorum.
      await lab.machine(3).sh('systemctl restart env-cli-server');
      expect((await lab.run(get)).stderr).toContain('expired');
      await lab.machine(3).sh('systemctl stop sshd');
      expect(await killed('', 'true')).toContain('cluster replace prod 3 HOST');
      expect(await lab.sh(get)).toContain('4711');
      await lab.machine(3).sh('systemctl start sshd');
      await lab.sh('env-cli cluster apply prod --overwrite --settle 0s');
      await expectFolderInUse();
    },
    jobMsMax,
  );

  test(
    'clients keep working during a renewal that is killed at each step',
    async () => {
      const before = read('prod/member-2/member.pem');
      expect(await killed('', get)).not.toContain('PRIVATE KEY');
      expect(read('prod/member-2/member.pem')).not.toBe(before);
      await expectFolderInUse();
    },
    jobMsMax,
  );

  test(
    'clients of the old CA work until it is retired, and clients with both CAs at each step',
    async () => {
      await lab.sh('cp -a prod/certs old');
      await killed('--new-ca', getWith('old', 'old'));
      await expectFolderInUse();
      await lab.sh(`${getWith('old', 'old')} && cp -a prod/certs both`);
      expect(await lab.sh(`${renew} --new-ca --dry-run`)).toContain('no other one is created');

      await killed('--retire-old-ca', getWith('both', 'both'));
      await expectFolderInUse();
      expect(read('prod/certs/ca.pem')).toBe(read('both/next-ca.pem'));
      expect((await lab.run(getWith('old', 'both'))).stderr).toContain('not signed by the given CA');
      expect((await lab.run(getWith('both', 'old'))).exitCode).not.toBe(0);
    },
    jobMsMax,
  );
});
