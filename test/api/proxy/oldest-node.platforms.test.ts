import { expect, test } from '@jest/globals';

import { oldestNode } from '../../clients/client/oldest-node.ts';
import { forbidFailedAttempts } from '../../kit/failed-attempts.ts';
import type { Result } from '../../kit/program.ts';
import { cliCommand, type User, wordsOf } from '../../kit/user.ts';
import { useProxiedCluster } from './proxied-cluster.ts';

forbidFailedAttempts();

const { cluster, proxy, addService } = await useProxiedCluster();
const ops = await addService('ops', 'admin');
await cluster.admin.run('set shop/prod LEVEL=info --create');

function runOn(version: '20' | '20.0.0', user: User, line: string): Promise<Result> {
  const node = oldestNode(version);
  if ('missing' in node) throw new Error(node.missing);
  return user.start([node.path, cliCommand[1]!, ...wordsOf(line)]).result();
}

async function levelOn20(env: Record<string, string>): Promise<string> {
  const result = await runOn('20', ops.with({ env: { ENV_CLI_CA: '', ...env } }), 'run shop/prod -- printenv LEVEL');
  return result.expecting(0, 'run').output;
}

test('Node.js 20.0 refuses an https:// address, because it could end the process in the middle of a program', async () => {
  const { stdout, stderr } = await runOn('20.0.0', ops, 'run shop/prod -- printenv LEVEL');
  expect([stdout, stderr]).toEqual(['', expect.stringContaining('needs Node.js 20.11 or newer')]);
});

test('Node.js 20.0 loads the verbs of administrators, and uses the gRPC port', async () => {
  expect((await runOn('20.0.0', cluster.admin, 'mirror list')).exitCode).toBe(0);
  (await runOn('20.0.0', cluster.admin, `backup ${cluster.folder}/backup`)).expecting(0, 'backup');
});

test.each(['logout', 'issuer list'])('Node.js 20.0 loads the verb %s, like all verbs of logins and issuers', async (line) => {
  expect(await runOn('20.0.0', cluster.admin, line)).toMatchObject({ exitCode: 0 });
});

test('Node.js 20 trusts the CAs of the system', async () => {
  expect(await levelOn20({ SSL_CERT_FILE: proxy.caFile })).toBe('info\n');
});

test('on Node.js 20, a connection that adds a CA to those of the system also trusts NODE_EXTRA_CA_CERTS', async () => {
  const { stdout } = await cluster.admin.run(`token create web --read shop/prod -o connection --program-endpoint ${proxy.url}`);
  const env = { ENV_CLI_ENDPOINT: '', ENV_CLI_TOKEN: '', ENV_CLI_CONNECTION: stdout, NODE_EXTRA_CA_CERTS: proxy.caFile };
  expect(await levelOn20(env)).toBe('info\n');
});
