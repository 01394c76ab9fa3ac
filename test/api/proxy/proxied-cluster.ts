import { type Cluster, type KitOptions, useCluster } from '../../kit/cluster.ts';
import { type User, userAt } from '../../kit/user.ts';
import { FakeProxy } from './fake-proxy.ts';

export interface ProxiedCluster {
  readonly cluster: Cluster;
  /** It leads to the first member. */
  readonly proxy: FakeProxy;
  /** A caller without a credential, who uses the proxy. */
  readonly anonymous: User;
  /** Like `Cluster.addService`, for a service that uses the proxy. */
  readonly addService: (name: string, ...grants: readonly string[]) => Promise<User>;
}

/** The flags of a member that takes plain HTTP from a proxy on this machine. */
export function plainProxyFlags(url: string): string[] {
  return ['--http-plain-from-proxy', `--http-public-url=${url}`, '--http-trusted-proxies=127.0.0.1'];
}

/** A cluster behind a {@link FakeProxy}. By default, it has access control. */
export async function useProxiedCluster(options: KitOptions = {}): Promise<ProxiedCluster> {
  const proxy = await FakeProxy.start();
  const memberFlags: KitOptions['memberFlags'] = (...args) => [
    ...plainProxyFlags(proxy.url),
    ...(options.memberFlags?.(...args) ?? []),
  ];
  const cluster = await useCluster({ access: true, http: true, ...options, memberFlags });
  proxy.upstreamPort = Number(new URL(cluster.origins[0]!).port);
  const anonymous = userAt(proxy.url, { ...cluster.as(null).env, ENV_CLI_ENDPOINT: proxy.url, ENV_CLI_CA: proxy.caFile });
  const addService: ProxiedCluster['addService'] = async (...args) =>
    anonymous.with({ env: { ENV_CLI_TOKEN: (await cluster.addService(...args)).env['ENV_CLI_TOKEN']! } });
  return { cluster, proxy, anonymous, addService };
}
