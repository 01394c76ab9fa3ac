import { resolve } from 'node:path';

import type { System } from './load.ts';
import { checkAudit, newSecrets, type Secret, secretWrites } from './production.ts';
import { httpsRequest } from './requests.ts';
import { type UnaryGenerator, unaryLoad } from './unary-load.ts';
import { retried, VaultCluster } from './vault-cluster.ts';
import { isWrite, type OurRun } from './workloads.ts';

const dataPath = 'secret/data/';
const seedInFlight = 20;

/** Starts Vault with KV v2 and an audit file, both with their defaults. Loads use a token with one policy. */
export async function startVaultSystem(program: string, how: UnaryGenerator): Promise<System<OurRun>> {
  const vault = await VaultCluster.start(program, how.directory);
  try {
    const auditFile = resolve(how.directory, 'audit.jsonl');
    const secrets = newSecrets();
    const headers = { 'x-vault-token': await prepare(vault, secrets, auditFile) };
    const { ca, pids, leaderAddress } = vault;
    let reads = 0;
    const onCalls = (count: number): void => void (reads += count);
    return {
      pids,
      async open(run) {
        if (isWrite(run.operation)) {
          const requests = secretWrites().map(({ name, value }) =>
            httpsRequest({
              path: `/v1/${dataPath}${name}`,
              body: JSON.stringify({ data: { VALUE: value } }),
              expected: '"version":',
            }),
          );
          return unaryLoad(vault, { ca, method: 'POST', headers, requests }, run, how);
        }
        const requests = secrets.map(({ name, value }) => httpsRequest({ path: `/v1/${dataPath}${name}`, expected: value }));
        return unaryLoad({ leaderAddress, pids, onCalls }, { ca, method: 'GET', headers, requests }, run, how);
      },
      async check() {
        // A standby would have forwarded the calls, which costs more.
        if (!(await vault.call<{ is_self: boolean }>('sys/leader')).is_self) throw new Error('the leader of Vault has changed');
        return await checkAudit([auditFile], reads, vaultReveals);
      },
      close: () => vault.close(),
    };
  } catch (error) {
    await vault.close();
    throw error;
  }
}

/** Returns the token. */
async function prepare(vault: VaultCluster, secrets: readonly Secret[], auditFile: string): Promise<string> {
  await vault.call('sys/mounts/secret', { type: 'kv', options: { version: '2' } });
  // A new mount refuses the first calls.
  await retried(() => vault.call('secret/config'));
  for (let at = 0; at < secrets.length; at += seedInFlight) {
    const some = secrets.slice(at, at + seedInFlight);
    await Promise.all(some.map(({ name, value }) => vault.call(`${dataPath}${name}`, { data: { VALUE: value } })));
  }
  await vault.call('sys/audit/file', { type: 'file', options: { file_path: auditFile } });
  await vault.call('sys/policies/acl/bench', {
    policy: `path "${dataPath}bench/*" { capabilities = ["create", "read", "update"] }`,
  });
  // Vault would evaluate the default policy in each call too.
  const { auth } = await vault.call<{ auth: { client_token: string } }>('auth/token/create', {
    policies: ['bench'],
    no_default_policy: true,
  });
  return auth.client_token;
}

export function vaultReveals(line: string): number {
  const { type, error, request } = JSON.parse(line) as {
    type: string;
    error?: string;
    request: { operation: string; path: string };
  };
  return Number(type === 'response' && error === undefined && request.operation === 'read' && request.path.startsWith(dataPath));
}
