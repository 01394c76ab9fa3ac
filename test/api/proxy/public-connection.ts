import { type Env, secret } from '../../clients/sdks/driver.ts';
import type { ProxiedCluster } from './proxied-cluster.ts';

/**
 * Creates `shop/prod`, and a connection for it through the proxy. Returns the variables of a program on a machine whose system
 * trusts the certificate of the proxy.
 */
export async function usePublicConnection({ cluster, proxy, addService }: ProxiedCluster): Promise<Env> {
  await cluster.client.environments.create('shop/prod', { variables: { LEVEL: 'info', KEY: { value: secret, secret: true } } });
  const system = { SSL_CERT_FILE: proxy.caFile };
  const creator = (await addService('ops', 'maintainer shop/')).with({ env: { ENV_CLI_CA: '', ...system } });
  const create = 'token create shop/web --read shop/prod -o connection';
  const { stdout } = (await creator.spawn(create).result()).expecting(0, create);
  return { ...system, ENV_CLI_CONNECTION: stdout.trim() };
}

/** A response for `FakeProxy.gateway`. */
export const gatewayResponse = (status: number, body = '', header = 'Content-Type: text/html'): string =>
  `HTTP/1.1 ${status} -\r\n${header}\r\nConnection: close\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
