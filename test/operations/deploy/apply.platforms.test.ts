import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { billedFor, installedBelow, specOf } from '../../manual/readme/bill-of-materials.ts';
import { describeWhere } from '../../support/capability.ts';
import { packedFile } from '../../support/packed.ts';
import { alteredRefusal, withAlteredPackage } from './machines/altered-package.ts';
import { Lab, labMissing } from './machines/lab.ts';

jest.setTimeout(600_000);

const apply = 'env-cli cluster apply prod';
let lab: Lab;

const installation = (): string => join(lab.machine(1).disk, 'opt/env-cli');
const specsFor = (cpu: string): string[] =>
  billedFor(installation(), `linux-${cpu}`).map((each) => specOf(each).replace(cpu, ''));

function hashesIn(lockFile: string): string[] {
  const { packages } = JSON.parse(readFileSync(lockFile, 'utf8')) as { packages: Record<string, { integrity?: string }> };
  return Object.values(packages).map(({ integrity = '' }) =>
    Buffer.from(integrity.replace('sha512-', ''), 'base64').toString('hex'),
  );
}

// The tests continue with the state of the previous ones. test/operations/machines has the other jobs, and larger clusters.
describeWhere('the package on one machine', labMissing(), () => {
  beforeAll(async () => {
    lab = await Lab.start(1);
    await lab.sh(`tar -xf '${await packedFile('full')}' && ln -s '${process.cwd()}/node_modules' .`);
    await lab.sh('node package/apps/cli/bin/env-cli.js cluster init prod --machines 10.0.0.1 --admin alice');
  });
  afterAll(() => lab.close());

  test('cluster apply refuses an altered package, and changes neither the machine nor the folder', async () => {
    const files = (): Promise<string> => lab.sh('cd .disks/1; find opt etc var/lib .local; find ../../prod -type f -ls');
    const before = await files();
    const refused = await withAlteredPackage(lab, () => lab.run(apply));
    expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(alteredRefusal) });
    expect(await files()).toBe(before);
  });

  test('cluster apply installs a member that serves a secret, and then finds no difference', async () => {
    await lab.sh(`${apply} && env-cli create shop --secret PIN=1234`);
    expect(await lab.sh('env-cli get shop PIN --reveal')).toBe('1234\n');
    expect(await lab.sh(apply)).toContain('no change');
  });

  test('a machine has exactly the packages of the bill of materials, with the hashes of package-lock.json', () => {
    const billed = billedFor(installation());
    expect(installedBelow(installation())).toEqual(billed.map(specOf).toSorted());
    const installed = hashesIn(join(installation(), 'node_modules/.package-lock.json'));
    expect(installed.toSorted()).toEqual(billed.map(({ hashes }) => hashes![0]!.content).toSorted());
    expect(hashesIn('package-lock.json')).toEqual(expect.arrayContaining(installed));
  });

  test('the member runs on the Node.js of the bill of materials', async () => {
    const { version } = billedFor(installation()).find(({ name }) => name === `node-linux-${process.arch}`)!;
    expect(await lab.machine(1).sh('/proc/$(systemctl show -P MainPID env-cli-server)/exe --version')).toBe(`v${version}\n`);
  });

  test('the dependencies can be installed below a symbolic link', async () => {
    const code = "import(process.argv[1]).then((it) => it.addDependencies('/opt/link/copy'))";
    await lab
      .machine(1)
      .sh(`cd /opt && mkdir -p real/copy/dist && ln -s real link && cp env-cli/dist/package.json real/copy/dist`);
    await lab.machine(1).sh(`/opt/env-cli/node_modules/.bin/node --eval "${code}" /opt/env-cli/deploy/machine/dependencies.mjs`);
    expect(installedBelow(join(installation(), '../real/copy'))).toEqual(installedBelow(installation()));
  });

  test('the bill of materials has the same packages for arm64 as for x64', () => {
    expect(specsFor('arm64')).toEqual(specsFor('x64'));
  });
});
