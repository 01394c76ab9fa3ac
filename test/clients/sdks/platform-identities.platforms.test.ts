import { expect, test } from '@jest/globals';

import { examine } from '../../consensus/cluster/examine.ts';
import { cliCommand } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';
import { blocksOf } from '../../support/page-blocks.ts';
import type { Env } from './driver.ts';
import { platformScene, resultOf } from './platform-scene.ts';
import { pythonEnv, sdksMissing } from './tools.ts';

const { admin, client, folder, platforms, envOf } = await platformScene();
const cli = (words: string, env: Env): Promise<string> => resultOf([...cliCommand, ...words.split(' ')], env);

test.each([
  ['EC2', 'aws'],
  ['ECS', 'aws'],
  ['EKS', 'aws'],
  ['an Azure VM', 'azure'],
  ['App Service', 'azure'],
  ['Cloud Run', 'gcp'],
  ['GitHub Actions', 'github'],
] as const)('a program on %s starts with a connection without a token', async (host, platform) => {
  expect(await cli('run payments/prod -- printenv LOG_LEVEL', envOf(platform, host))).toBe('0: info\n');
});

test.each([
  ['get payments/prod', { ENV_CLI_IDENTITY: 'planted' }, /^2: .*must be aws, azure, gcp or github/],
  ['get payments/prod', { ENV_CLI_IDENTITY: 'azure' }, /^2: .*needs ENV_CLI_AUDIENCE/],
  ['join prod invitation.json', { ENV_CLI_CONNECTION: '' }, /^[12]: .*ENV_CLI_IDENTITY/],
  ['who-am-i', {}, /^0: .*aws:arn:aws:iam::123456789012:role\/payments/s],
  ['doctor', { ENV_CLI_AUDIENCE: 'other' }, /env-cli issuer list/],
])('%s explains the identity with %j', async (words, env, expected) => {
  const result = await cli(words, { ...envOf('aws'), ...env });
  expect(result).toMatch(expected);
  expect(result).not.toMatch(/planted|env-cli login/);
});

test('a command repeats a request that the token service has lost', async () => {
  platforms.requestsToIgnore = 1;
  expect(await cli('run payments/prod --timeout 25s -- printenv LOG_LEVEL', envOf('github'))).toBe('0: info\n');
});

/** Runs a proposed command in a shell, as an administrator would. */
function runProposal(command: string): Promise<string> {
  const line = command.replace(/^env-cli/, '"$0" "$1"');
  return resultOf(['/bin/sh', '-c', line, ...cliCommand], admin.env);
}

const issuerFindings = async () => (await examine(admin.env)).findings.filter(({ id }) => id.startsWith('issuer-'));

const readFor = (event_name: string): Promise<string> => {
  platforms.claims = { event_name };
  return cli('get payments/prod', envOf('github'));
};

test('an issuer with the templates of 0.7.0 gives a job for a fork no principal of production', async () => {
  const create = `issuer create github --preset github --audience env-cli --require repository_owner_id=1234 --keys ${folder}/keys.json`;
  await admin.run(`${create} --subject {repository_id}/environment/{environment} --subject {repository_id}/ref/{ref}`);
  expect(await readFor('pull_request_target')).toMatch(/^1: .*github:pull_request_target\/5678\/environment\/production/);
  expect(await readFor('push')).toMatch(/^0: /);
  expect(await issuerFindings()).toEqual([]);
});

test("doctor's command lets a stored issuer accept tokens of Azure until their end", async () => {
  const { issuers } = await client.identities.issuers();
  await client.identities.setIssuer({ ...issuers.find(({ name }) => name === 'azure')!, tokenAgeMaxSeconds: 86_400 });
  const findings = await issuerFindings();
  expect(findings).toMatchObject([{ id: 'issuer-ends-tokens', state: 'warning' }]);
  expect(await runProposal(findings[0]!.next)).toMatch(/^0: /);
  expect((await client.identities.issuers()).issuers).toEqual(issuers);
});

const load = (...lines: string[]): Promise<string> =>
  resultOf(['python3', '-S', '-c', ['import env_cli, time', ...lines].join('\n')], { ...envOf('gcp'), ...pythonEnv });

describeWhere('the Python SDK', sdksMissing, () => {
  test('the token function of the page logs in', async () => {
    const { input } = blocksOf('docs/security/identities.md').find((block) => block.input.includes('import env_cli'))!;
    expect(await resultOf(['python3', '-S', '-c', input], { ...envOf('gcp'), ...pythonEnv })).toBe('0: info\n');
  });

  test('a token function whose request has timed out is called again', async () => {
    const { input } = blocksOf('docs/security/identities.md').find((block) => block.input.includes('import env_cli'))!;
    platforms.requestsToIgnore = 1;
    expect(await load(input.replace('timeout=5', 'timeout=1'))).toBe('0: info\n');
  });

  test('a token function that takes the whole timeout is named instead of the cluster', async () => {
    const result = await load('env_cli.Client(token=lambda: time.sleep(0.3) or "late", timeout=0.2).load("payments/prod")');
    expect(result).toContain('TOKEN_UNAVAILABLE: the token function took longer');
  });
});
