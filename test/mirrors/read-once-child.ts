/**
 * Reads an environment from the endpoint in its argument and prints the error. This program is a separate process, because Node.js
 * reads `NODE_EXTRA_CA_CERTS` only at its start.
 */
import type { WriteCalls } from '@env-cli/outbox';
import { awsDefinition, awsSsm } from '@env-cli/provider-aws';

const [endpoint = ''] = process.argv.slice(2);
const definition = awsDefinition('aws-ssm', 'per-variable', { account: '123456789012', region: 'eu-west-1', prefix: 'p' });
const context = { owner: { clusterId: 'c', mirror: 'default/m' }, hash: () => '' };
const env = { ...process.env, KEY: 'k', SECRET: 's' };
const credentials = { accessKeyIdEnv: 'KEY', secretAccessKeyEnv: 'SECRET', sessionTokenEnv: '', env, endpoint };
const defaults = { enabled: true, account: '', region: '', ssmPrefix: '', secretsManagerPrefix: '' };
const { open } = await awsSsm.load();
const provider = open(definition, context, { aws: { ...defaults, credentials } });
const calls: WriteCalls = {
  read: (call) => call(AbortSignal.timeout(15_000)),
  write: (call) => call(AbortSignal.timeout(15_000)),
};
try {
  await provider.read('shop', ['/p/shop/A'], calls);
  process.stdout.write('it did not fail');
} catch (error) {
  process.stdout.write(error instanceof Error ? error.message : String(error));
} finally {
  await provider.close();
}
