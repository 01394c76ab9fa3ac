import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { beforeAll, expect, test } from '@jest/globals';

import { trialSettings } from '../../../apps/trial/src/settings.ts';
import { oldPython } from '../../manual/demo/clouds.ts';
import { useFolder } from '../../kit/folder.ts';
import type { StartedCluster } from '../../manual/readme/installation.ts';
import { describeWhere, linuxMissing } from '../../support/capability.ts';
import { commandOf, descendantsOf, isAlive } from '../../support/descendants.ts';
import { proposedBy, TrialUser } from './user.ts';

/** Stands for a Python that cannot install packages. It is the only program on the path. */
const python = `#!/bin/sh
[ "$1" = -Sc ] && exit 0
echo 'ERROR: No matching distribution found' >&2
exit 1
`;

test('a trial refuses --clouds together with --regions', () => {
  expect(() => trialSettings(['--clouds', '--regions=eu,us'])).toThrow('--clouds cannot be combined with --regions');
});

test('a trial installs nothing for a Python that is too old for moto', () => {
  const PATH = useFolder();
  writeFileSync(join(PATH, 'python3'), '#!/bin/sh\necho Python 3.9.6\n', { mode: 0o700 });
  expect(oldPython({ PATH })).toEqual({ missing: 'python3 is version 3.9.6' });
  writeFileSync(join(PATH, 'python3'), '#!/bin/sh\necho Python 3.10.0\n');
  expect(oldPython({ PATH })).toBeNull();
});

describeWhere('a trial with clouds and the example, on a machine that cannot install moto', linuxMissing, () => {
  let user: TrialUser;
  let trial: StartedCluster;
  const first = () => descendantsOf(trial.pid).find((pid) => commandOf(pid).includes('--member-id=1'))!;

  beforeAll(async () => {
    user = new TrialUser();
    const PATH = join(user.folder, 'programs');
    mkdirSync(PATH);
    writeFileSync(join(PATH, 'python3'), python, { mode: 0o700 });
    trial = await user.startClouds(['--example'], { PATH, XDG_CACHE_HOME: user.folder });
  });

  test('a trial leaves AWS out with the reason, and the commands that it proposes work', async () => {
    // This message is on standard error, and the start has waited only for standard output.
    await until(() => /AWS is left out: .*\n/.test(trial.output));
    expect(trial.output).toMatch(/AWS is left out: .*No matching distribution found.*needs Python/);
    let output = '';
    for (const line of proposedBy(trial)) output += await user.run(line);
    expect(output).toContain('The mirror azure has found the drift');
    expect(output).toContain('has adopted 4 objects');
    await expect(user.run('env-cli trial drift aws')).rejects.toThrow('no mirror aws. Use one of azure, google');
  });

  test('trial drift changes nothing while a mirror is behind', async () => {
    await user.cli.runAll('mirror pause google', 'set shop/prod LOG_LEVEL=warn');
    await expect(user.run('env-cli trial drift google')).rejects.toThrow('has not delivered shop/prod, so nothing was changed');
    expect(await user.cli.output('cloud get shop/prod --mirror google --reveal')).toMatch(/LOG_LEVEL +debug/);
  });

  test('with clouds, the example has no mirror that writes secrets to files', async () => {
    await user.cli.run('get payments/prod');
    expect(await user.cli.output('mirror list')).not.toContain('file:');
  });

  test('a killed member of a trial with clouds returns with the same variables', async () => {
    const variables = readFileSync(`/proc/${first()}/environ`, 'utf8');
    process.kill(first(), 'SIGKILL');
    await until(() => trial.output.includes('member 1 is back'));
    expect(readFileSync(`/proc/${first()}/environ`, 'utf8')).toBe(variables);
  });

  test('a trial reports the end of all imitations, and still deletes its data if Ctrl-C arrives twice', async () => {
    const all = descendantsOf(trial.pid);
    const stores = all.find((pid) => commandOf(pid).includes('clouds-process'))!;
    // The stores ignore the first signal, which a stop of the whole process group sends.
    for (const signal of ['SIGTERM', 'SIGKILL']) process.kill(stores, signal);
    await until(() => trial.output.includes('the imitations of all clouds have ended (killed by SIGKILL)'));
    // The suspended member delays the end until the second signal has arrived.
    const [suspended, ...others] = all.filter((pid) => commandOf(pid).includes('--member-id'));
    process.kill(suspended!, 'SIGSTOP');
    process.kill(trial.pid, 'SIGINT');
    try {
      await until(() => !others.every(isAlive));
      void trial.stop();
    } finally {
      process.kill(suspended!, 'SIGCONT');
    }
    expect(await trial.exitCode()).not.toBeNull();
    expect(readdirSync(join(user.folder, '.data/clouds'))).toEqual([]);
    expect(all.filter(isAlive)).toEqual([]);
  });
});
