import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { promisify } from 'node:util';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { attempt, cluster, file, folder, output, useApprovalCluster, valueOf, waitMs } from './approval-cluster.ts';

useApprovalCluster(1);

/** Runs a script with the built command line, in the folder that contains `certs`. */
async function shell(user: string, script: string): Promise<string> {
  file('env-cli', `#!/bin/sh\nexec "${process.execPath}" "${resolve('dist/lib/env-cli.js')}" "$@"\n`, 0o755);
  const env = {
    PATH: [folder, process.env['PATH']].join(delimiter),
    HOME: folder,
    ENV_CLI_ENDPOINT: cluster.addresses,
    ENV_CLI_TIMEOUT: '30s',
    ENV_CLI_CA: 'certs/ca.pem',
    ENV_CLI_CERT: `certs/user-${user}.pem`,
    ENV_CLI_KEY: `certs/user-${user}-key.pem`,
  };
  const { stdout, stderr } = await promisify(execFile)('sh', ['-ec', script], { cwd: folder, env });
  return stdout + stderr;
}

const approve = async (): Promise<void> => {
  await until(async () => (await output('lea', 'request list')).includes('gitops'), waitMs);
  await output('lea', 'request approve 1 --yes');
};
const protect = (approvers: string) => output('root', `protect payments/prod --approvers ${approvers} --authors dev`);
const doctor = async (user = 'root'): Promise<string> => (await attempt(user, 'doctor')).stdout.replaceAll(/\s+/g, ' ');

test('the refusal of an emergency has the command that lists the person, and proposes no role', async () => {
  await output('root', 'protect payments/prod --approvers lea,leo --authors dev --exempt robot');
  const emergency = 'set payments/prod POOL_SIZE=99 --emergency outage';
  const { exitCode, stderr } = await attempt('dev', emergency);
  expect([exitCode, stderr.includes('role')]).toEqual([1, false]);
  expect(await output('root', /`(env-cli protect [^`]+)`/.exec(stderr)![1]!)).toContain('dev can write without an approval');
  expect(await output('dev', 'protect')).toContain('payments/prod 1 lea, leo dev robot dev');
  await output('dev', emergency);
  expect(await valueOf('payments/prod', 'POOL_SIZE')).toBe('99');
  expect((await attempt('root', 'cluster alarms')).stdout).toContain('emergency');
  expect((await attempt('dev', 'cluster alarms --clear emergency-write')).exitCode).toBe(1);
  expect(await output('root', 'audit search --verb grant')).toContain('exempt=robot emergency=dev');
  expect(await output('root', 'protect payments/prod --approvers lea,leo --authors dev')).toContain(
    'Removed from --emergency of payments/prod: dev.',
  );
  expect((await attempt('dev', emergency)).exitCode).toBe(1);
});

test('the pipeline of docs/gitops.md applies its files after one approval, and ends at once without a change', async () => {
  const section = readFileSync('docs/gitops.md', 'utf8').split('\n## Protected environments\n')[1]!;
  const [setUp, job] = [...section.matchAll(/^```sh\n([^`]*)^```/gm)].map(([, block]) => block!);
  mkdirSync(join(folder, 'environments'));
  const spec = { variables: [{ name: 'LOG_LEVEL', value: 'info' }] };
  const metadata = { name: 'payments', namespace: 'shop' };
  file('environments/payments.json', JSON.stringify({ apiVersion: 'env-cli.io/v1', kind: 'Environment', metadata, spec }));
  for (const user of ['lea', 'leo']) await output('root', `access grant ${user} developer shop/`);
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
  await output('root', 'access grant robot viewer --namespace *');
  expect(await doctor('robot')).toContain('Protections need the right');
  await output('root', 'access grant robot maintainer --namespace *');
  expect(await doctor('robot')).toContain('ok environments');

  const [blocked, withoutGrant] = ['is blocked', 'has no grant to read there'].map(
    (cause) => `payments/prod has a problem: the approver leo ${cause}, so a request of lea`,
  );
  expect(await output('root', 'access remove leo --dry-run')).toContain(blocked);
  expect(await output('root', 'access block leo')).toContain(blocked);
  await output('root', 'access unblock leo');
  expect(await output('dev', 'access revoke leo developer payments/')).toContain(withoutGrant);
  const rules = file('rules.yaml', (await attempt('root', 'access export')).stdout);
  await output('root', 'access grant leo developer payments/');
  expect(await output('root', `access apply ${rules} --prune`)).toContain(withoutGrant);
  expect(await output('root', 'access remove leo --yes')).toContain(blocked);
});
