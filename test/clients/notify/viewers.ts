import assert from 'node:assert';

import type { GrantKey } from '@env-cli/client';

import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { Notifier, type NotifierOptions } from './notifier.ts';

export interface Viewers extends Cluster {
  /** A notifier whose service has only the role viewer for its scope. */
  readonly viewer: (service: string, options?: NotifierOptions) => Promise<Notifier>;
  /** Changes a value, and returns the revision. */
  readonly write: (environment: string) => Promise<number>;
  readonly denialsOf: (service: string) => Promise<number>;
}

export function viewerGrant(service: string): GrantKey {
  return { subject: `service:default/${service}`, role: 'viewer', namespace: 'default', environments: 'payments/' };
}

/** Starts a cluster with access control. A test fails if one of its notifiers sends or logs a value. */
export async function useViewers(): Promise<Viewers> {
  const cluster = await useCluster({ access: true });
  const { client, addresses, pem } = cluster;
  return {
    ...cluster,
    viewer: async (service, options) => {
      await client.access.change([{ give: viewerGrant(service) }]);
      const { token } = await client.identities.createToken(service);
      const notifier = await Notifier.create(
        { ENV_CLI_ENDPOINT: addresses, ENV_CLI_CA: pem('ca'), ENV_CLI_TOKEN: token },
        options,
      );
      // All values, labels and descriptions of these suites contain this word, and so does the URL.
      atEnd(() => assert.doesNotMatch(notifier.receiver.raw + notifier.log, /hush/));
      return notifier;
    },
    write: async (environment) =>
      (await client.environments.set(environment, { A: `hush ${Math.random()}` }, { createIfAbsent: true })).revision,
    denialsOf: async (service) => {
      const { denials } = await client.access.denials();
      return denials.filter(({ principal }) => principal.endsWith(service)).reduce((sum, { count }) => sum + count, 0);
    },
  };
}
