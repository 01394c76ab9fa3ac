import { resolve } from 'node:path';

import { offlineVault } from '../support/offline-vault.ts';
import { commandLoad } from './command-load.ts';
import type { System } from './load.ts';
import { checkAudit, checkedValue, secretWrites, seeder } from './production.ts';
import { httpsRequest } from './requests.ts';
import { type UnaryGenerator, unaryLoad } from './unary-load.ts';
import { retried, VaultCluster } from './vault-cluster.ts';
import { isWrite, type OurRun } from './workloads.ts';

const dataPath = 'secret/data/';
const seedInFlight = 20;

const argumentsFor = (name: string): string[] => ['kv', 'get', '-mount=secret', '-format=json', name];

/** Starts Vault with KV v2 and an audit file, both with their defaults. Loads use a token with one policy. */
export async function startVaultSystem(program: string, how: UnaryGenerator): Promise<System<OurRun>> {
  const vault = await VaultCluster.start(program, how.directory);
  try {
    const auditFile = resolve(how.directory, 'audit.jsonl');
    const token = await prepare(vault, auditFile);
    const headers = { 'x-vault-token': token };
    const { ca, pids, leaderAddress } = vault;
    let reads = 0;
    const onCalls = (count: number): void => void (reads += count);
    const seed = seeder(async (environments) => {
      for (let at = 0; at < environments.length; at += seedInFlight) {
        const some = environments.slice(at, at + seedInFlight);
        await Promise.all(some.map(({ name, values }) => vault.call(`${dataPath}${name}`, { data: values })));
      }
    });
    return {
      pids,
      async open(run) {
        const environments = await seed(run);
        if (run.verb !== undefined) {
          const env = {
            ...offlineVault,
            HOME: resolve(how.directory),
            VAULT_ADDR: `https://${leaderAddress}`,
            VAULT_CACERT_BYTES: ca,
            VAULT_TOKEN: token,
          };
          return commandLoad({ program, argumentsFor, env, onCalls }, environments);
        }
        if (isWrite(run.operation)) {
          const requests = secretWrites(run).map(({ name, values }) =>
            httpsRequest({ path: `/v1/${dataPath}${name}`, body: JSON.stringify({ data: values }), expected: '"version":' }),
          );
          const patch = { method: 'PATCH', headers: { ...headers, 'content-type': 'application/merge-patch+json' } } as const;
          return unaryLoad(vault, { ca, method: 'POST', headers, requests, ...(run.changesOne && patch) }, run, how);
        }
        const requests = environments.map((each, n) =>
          httpsRequest({ path: `/v1/${dataPath}${each.name}`, expected: checkedValue(each, n) }),
        );
        const connectsTo = { leader: [leaderAddress], all: vault.addresses, none: [] }[run.connectsTo ?? 'none'];
        return unaryLoad({ leaderAddress, pids, onCalls }, { ca, method: 'GET', headers, requests, connectsTo }, run, how);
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
async function prepare(vault: VaultCluster, auditFile: string): Promise<string> {
  await vault.call('sys/mounts/secret', { type: 'kv', options: { version: '2' } });
  // A new mount refuses the first calls.
  await retried(() => vault.call('secret/config'));
  await vault.call('sys/audit/file', { type: 'file', options: { file_path: auditFile } });
  await vault.call('sys/policies/acl/bench', {
    policy: `path "${dataPath}bench/*" { capabilities = ["create", "read", "update", "patch"] }`,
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
