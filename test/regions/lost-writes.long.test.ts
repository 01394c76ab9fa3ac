import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { closedAtEnd } from '../kit/lifetime.ts';
import { runProgram } from '../kit/program.ts';
import { userAt } from '../kit/user.ts';
import { bundledMember } from '../support/cluster.ts';
import { LocalFederation } from './federation.ts';

test('a mirror that follows a restored home keeps the values that neither the backup nor a copy has', async () => {
  const federation = closedAtEnd(await LocalFederation.start({ regions: ['eu', 'us'] }));
  const [backup, target] = [join(federation.directory, 'backup'), join(federation.directory, 'target')];
  const userIn = (region: string) => userAt(federation.cluster(region).addresses).with({ stderrIsTerminal: true });
  const [eu, us] = [userIn('eu'), userIn('us')];
  const run = eu.with({ env: { ENV_CLI_TIMEOUT: '3m' } }).runAll;
  await federation.client('eu').regions.setPlacement('s/');
  await federation.settled('s/', 'eu');
  await run('create s/lost V=old', 'create s/copied V=old', `mirror create m --file ${target} --prefix s/ --follow-home`);
  await run('mirror wait', `backup ${backup}`, 'set s/copied V=new --wait mirrored');
  await eventually('the copy', async () => (await us.run('get s/copied V')).stdout.trim() === 'new');
  federation.cut('eu');
  await run('set s/lost V=new', 'create s/created V=new', 'mirror wait');

  await federation.kill('eu');
  const { dataDir, peerAddress } = federation.cluster('eu').member(1);
  rmSync(dataDir, { recursive: true });
  const flags = ['--member-id=1', `--data-dir=${dataDir}`, `--peer-listen=${peerAddress}`, `--members=1=${peerAddress}`];
  const restore = [bundledMember, 'restore', `--from=${backup}`, ...flags, ...federation.flagsOf('eu', 1)];
  await runProgram([process.execPath, ...restore]);
  federation.heal();
  await federation.restart('eu');
  await run('region rejoin');

  const pull = 'cloud sync pull s/created s/lost --mirrors m --overwrite --yes';
  await eventually(
    'the finding of doctor',
    async () => (await eu.run('doctor -o json', { exitCode: 1 })).stdout.includes(pull),
    180_000,
  );
  await run(pull, 'mirror wait');
  for (const name of ['lost', 'copied', 'created']) {
    expect((await eu.run(`get s/${name} V --reveal`)).stdout.trim()).toBe('new');
    expect(readFileSync(join(target, `s/${name}.env`), 'utf8')).toContain('V=new');
  }
}, 600_000);
