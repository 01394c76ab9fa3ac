import { copyFileSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { alteredRefusal, withAlteredPackage } from '../deploy/machines/altered-package.ts';
import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { commandsIn } from '../deploy/manual-commands.ts';
import { billedFor, installedBelow, specOf } from '../../manual/readme/bill-of-materials.ts';
import { version } from '../../manual/readme/installation.ts';
import { describeWhere } from '../../support/capability.ts';
import { packedFile } from '../../support/packed.ts';

jest.setTimeout(600_000);

const steps = commandsIn(readFileSync('docs/install/manual-cluster.md', 'utf8').split('## 2.')[0]!);
let lab: Lab;

describeWhere('the installation of docs/install/manual-cluster.md', labMissing(), () => {
  beforeAll(async () => {
    lab = await Lab.start(1);
    const file = await packedFile('full');
    copyFileSync(file, join(lab.machine(1).disk, 'root', basename(file)));
    await lab.machine(1).sh(['cd /root', ...steps].join(' && '));
  });
  afterAll(() => lab.close());

  test('a manual installation has exactly the packages of the bill of materials', () => {
    const root = join(lab.machine(1).disk, 'opt/env-cli');
    expect(installedBelow(root)).toEqual(billedFor(root).map(specOf).toSorted());
  });

  test.each(['env-cli', 'env-cli-server'])('another user finds %s beside its Node.js, as the jobs for Nomad do', async (name) => {
    expect(await lab.machine(1).sh(`setpriv --reuid=1000 env PATH=/opt/env-cli/node_modules/.bin ${name} --version`)).toContain(
      version,
    );
  });

  test('a manual installation keeps its packages if a new one is altered', async () => {
    const files = (): Promise<string> => lab.machine(1).sh('find /opt -printf "%i %p\n"');
    const before = await files();
    await expect(withAlteredPackage(lab, () => lab.machine(1).sh(steps.at(-1)!))).rejects.toThrow(alteredRefusal);
    expect(await files()).toBe(before);
  });
});
