import { readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';

import { shellWord } from '@env-cli/support';
import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { writeIn } from '../../kit/folder.ts';
import { cliCommand } from '../../kit/user.ts';
import { singleSpaced, usePaymentsTeam } from './payments-team.ts';

const { root, dev, lea, robot, as, folder, valueOf } = await usePaymentsTeam();

writeIn(folder, 'bin/env-cli', `#!/bin/sh\nexec ${cliCommand.map(shellWord).join(' ')} "$@"\n`, 0o755);

/** Runs a script with the built command line, in the folder that contains `certs`. */
async function shell(user: string, script: string): Promise<string> {
  const env = { PATH: [join(folder, 'bin'), process.env['PATH']].join(delimiter) };
  return (await as(user).start(['sh', '-ec', script], { cwd: folder, env }).result()).expecting(0, script).output;
}

const approve = async (): Promise<void> => {
  await until(async () => (await lea.output('request list')).includes('gitops'));
  await lea.run('request approve 1 --yes');
};
const protect = (approvers: string) => root.output(`protect payments/prod --approvers ${approvers} --authors dev`);
const doctor = async (user = root): Promise<string> => (await user.attempt('doctor')).stdout.replaceAll(/\s+/g, ' ');

test('the refusal of an emergency has the command that lists the person, and proposes no role', async () => {
  await root.run('protect payments/prod --approvers lea,leo --authors dev --exempt robot');
  const emergency = 'set payments/prod POOL_SIZE=99 --emergency outage';
  const { exitCode, stderr } = await dev.attempt(emergency);
  expect([exitCode, stderr.includes('role')]).toEqual([1, false]);
  expect(await root.output(/`(env-cli protect [^`]+)`/.exec(stderr)![1]!)).toContain('dev can write without an approval');
  expect(singleSpaced(await dev.output('protect'))).toContain('payments/prod 1 lea, leo dev robot dev');
  await dev.run(emergency);
  expect(await valueOf('payments/prod', 'POOL_SIZE')).toBe('99');
  expect((await root.attempt('cluster alarms')).stdout).toContain('emergency');
  expect((await dev.attempt('cluster alarms --clear emergency-write')).exitCode).toBe(1);
  expect(await root.output('audit search --verb grant')).toContain('exempt=robot emergency=dev');
  expect(await root.output('protect payments/prod --approvers lea,leo --authors dev')).toContain(
    'Removed from --emergency of payments/prod: dev.',
  );
  expect((await dev.attempt(emergency)).exitCode).toBe(1);
});

test('the pipeline of docs/environments/gitops.md applies its files after one approval, and ends at once without a change', async () => {
  const section = readFileSync('docs/environments/gitops.md', 'utf8').split('\n## Protected environments\n')[1]!;
  const [setUp, job] = [...section.matchAll(/^```sh\n([^`]*)^```/gm)].map(([, block]) => block!);
  const spec = { variables: [{ name: 'LOG_LEVEL', value: 'info' }] };
  const metadata = { name: 'payments', namespace: 'shop' };
  writeIn(
    folder,
    'environments/payments.json',
    JSON.stringify({ apiVersion: 'env-cli.io/v1', kind: 'Environment', metadata, spec }),
  );
  for (const user of ['lea', 'leo']) await root.run(`access grant ${user} developer shop/`);
  expect(await shell('root', setUp!)).toContain('You accept that an approver who can change this job');
  const [printed] = await Promise.all([shell('gitops', job!), approve()]);
  expect(printed).toContain('Request 1 was applied');
  expect(await valueOf('shop/payments', 'LOG_LEVEL')).toBe('info');
  expect(await shell('gitops', job!)).not.toContain('Request');
});

test('protect, doctor and each command that takes rights name an approver who cannot approve', async () => {
  const misspelt =
    'The protection of payments/prod has a problem: the approver lae has no grant to read there, so no request can';
  expect(await protect('lae')).toContain(misspelt);
  expect(await doctor()).toContain(misspelt);
  expect(await protect('lea,leo')).not.toContain('has a problem');
  expect(await doctor()).toContain('ok environments');
  await root.run('access grant robot viewer / --namespace *');
  expect(await doctor(robot)).toContain('Protections need the right');
  await root.run('access grant robot maintainer / --namespace *');
  expect(await doctor(robot)).toContain('ok environments');

  const [blocked, withoutGrant] = ['is blocked', 'has no grant to read there'].map(
    (cause) => `payments/prod has a problem: the approver leo ${cause}, so a request of lea`,
  );
  expect(await root.output('access remove leo --dry-run')).toContain(blocked);
  expect(await root.output('access block leo')).toContain(blocked);
  await root.run('access unblock leo');
  expect(await dev.output('access revoke leo developer payments/')).toContain(withoutGrant);
  const rules = writeIn(folder, 'rules.yaml', (await root.attempt('access export')).stdout);
  await root.run('access grant leo developer payments/');
  expect(await root.output(`access apply ${rules} --prune`)).toContain(withoutGrant);
  expect(await root.output('access remove leo --yes')).toContain(blocked);
});
