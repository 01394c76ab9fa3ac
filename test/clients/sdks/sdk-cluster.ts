import { renameSync } from 'node:fs';
import { join } from 'node:path';

import type { Client } from '@env-cli/client';

import { type Cluster, type KitOptions, useCluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import { type Env, secret } from './driver.ts';

/** A cluster with the HTTP API and the administrator `alice`. Each environment has a service of the same name with a token file. */
export interface SdkCluster extends Cluster {
  /** The variables of an SDK or the command line, for a service or, with null, for the administrator. */
  env(service: string | null, firstMemberId?: number): Env;
  tokenFile(service: string): string;
  /** Creates an environment with LEVEL=0 and its service. Returns the id of the token. */
  create(name: string): Promise<string>;
  /** Also sets the secret KEY. */
  set(environment: string, level: string, writer?: Client): Promise<void>;
  allow(name: string, isAllowed: boolean): Promise<void>;
  replaceToken(service: string): Promise<string>;
  kill(...ids: readonly number[]): Promise<void>;
}

export async function useSdkCluster(options: KitOptions): Promise<SdkCluster> {
  // The SDKs must not rely on the default consistency.
  const cluster = await useCluster({
    ...options,
    access: true,
    admin: 'alice',
    http: true,
    flags: ['--consistency-level=eventual'],
  });
  const { addresses, client, folder, origins, pem, processes } = cluster;
  const self: SdkCluster = {
    ...cluster,
    env: (service, firstMemberId = 1) => ({
      XDG_CONFIG_HOME: folder,
      ENV_CLI_ENDPOINT: addresses,
      ENV_CLI_URL: [...origins.slice(firstMemberId - 1), ...origins.slice(0, firstMemberId - 1)].join(),
      ENV_CLI_CA: pem('ca'),
      ...(service === null
        ? { ENV_CLI_CERT: pem('user-alice'), ENV_CLI_KEY: pem('user-alice-key') }
        : { ENV_CLI_TOKEN_FILE: self.tokenFile(service) }),
    }),
    tokenFile: (service) => join(folder, `${encodeURIComponent(service)}.token`),
    async create(name) {
      await self.set(name, '0');
      await self.allow(name, true);
      return self.replaceToken(name);
    },
    async set(environment, level, writer = client) {
      const variables = { LEVEL: level, KEY: { value: secret, secret: true } };
      await writer.environments.write({ operations: [{ kind: 'set', environment, variables, createIfAbsent: true }] });
    },
    async allow(name, isAllowed) {
      const grant = { subject: `service:default/${name}`, role: 'consumer', namespace: 'default', environments: name } as const;
      await client.access.change([isAllowed ? { give: grant } : { revoke: grant }]);
    },
    async replaceToken(service) {
      const { id, token } = await client.identities.createToken(service);
      renameSync(writeIn(folder, `${id}.token`, `${token}\n`), self.tokenFile(service));
      return id;
    },
    async kill(...ids) {
      await Promise.all(ids.map((id) => processes.end(id)));
    },
  };
  return self;
}
