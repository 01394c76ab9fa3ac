import { readdirSync, readFileSync } from 'node:fs';

import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { describeWhere } from '../../support/capability.ts';
import { checksums, installRelease, jobMsMax, killInEachRound } from './key-jobs.ts';

const rotate = 'env-cli cluster rotate-master-key prod --settle 0s';

describeWhere('cluster rotate-master-key with an upgraded folder of 0.4.0', labMissing(), () => {
  let lab: Lab;
  beforeAll(async () => {
    lab = await Lab.start(3, { release: '0.4.0' });
    await installRelease(lab);
  }, jobMsMax);
  afterAll(() => lab.close(), jobMsMax);

  const read = (file: string): string => readFileSync(lab.path(file), 'utf8');
  const keyOf = async (line: string) => (JSON.parse(await lab.sh(`${line} -o json`)) as { masterKey: string }).masterKey;
  // After a kill of the job, a machine can still be replacing its files, and has no /etc/env-cli meanwhile.
  const installed = () =>
    Promise.all(
      lab.machines.map((machine) =>
        machine.sh('cat /etc/env-cli/master.key || cat /etc/env-cli.ready/master.key || cat /etc/env-cli/master.key'),
      ),
    );

  test(
    'a dry run and wrong folders change nothing',
    async () => {
      const before = await checksums(lab);
      expect(await lab.sh(`${rotate} --dry-run`)).toContain('master.key');
      await lab.sh('cp -a prod wrong && head -c 32 /dev/urandom | base64 | tee wrong/member-*/master.key');
      const refused = await lab.run('env-cli cluster rotate-master-key wrong --overwrite');
      expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/master.key/) });
      await lab.sh('cp -a prod short && sed -i 3d short/machines');
      expect((await lab.run('env-cli cluster rotate-master-key short')).stderr).toContain('lacks member 3');
      expect(await checksums(lab)).toBe(before);
      expect(readdirSync(lab.path('wrong'))).not.toContain('master-keys');
    },
    jobMsMax,
  );

  test(
    'after a kill at each step, all machines have the key in use, and in the end the folder opens all backups',
    async () => {
      const [oldId, oldKey] = [await keyOf('env-cli cluster keys'), read('prod/member-1/master.key')];
      const backupIds = new Set<string>();
      const output = await killInEachRound(lab, rotate, 'prod/member-1/master.key', async () => {
        const id = await keyOf('env-cli cluster keys');
        const key = id === oldId ? oldKey : read(`prod/master-keys/${id}.key`);
        expect((await installed()).map((file) => file.includes(key))).toEqual([true, true, true]);
        if (!backupIds.has(id)) await lab.sh(`env-cli backup ${id}.backup`);
        backupIds.add(id);
      });
      const newId = await keyOf('env-cli cluster keys');
      const newKey = read(`prod/master-keys/${newId}.key`);
      expect([...backupIds]).toEqual([oldId, newId]);
      expect(output).toContain('Storing a backup with the new master key');
      expect(readdirSync(lab.path('prod/master-keys'))).toHaveLength(2);
      for (const id of backupIds)
        expect(await lab.sh(`env-cli backup verify ${id}.backup --master-key-file prod/master-keys/${id}.key`)).toContain(
          '1 encrypted value',
        );
      expect((await installed()).map((file) => file === newKey)).toEqual([true, true, true]);
      for (const machine of lab.machines) {
        expect(await machine.sh('grep -rlsFf - /etc/env-cli* /run/credentials /var/lib/private || true', oldKey)).toBe('');
        const printed = output + (await machine.log());
        expect([oldKey, newKey].some((key) => printed.includes(key.trim()))).toBe(false);
      }

      await Promise.all(lab.machines.map((machine) => machine.powerOff()));
      await Promise.all(lab.machines.map((machine) => machine.powerOn()));
      expect(await lab.sh('env-cli get shop PIN --reveal --timeout 2m')).toContain('4711');
    },
    jobMsMax,
  );
});
