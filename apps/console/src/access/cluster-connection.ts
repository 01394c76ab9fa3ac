import { type Connection, webSocketFieldsOf } from '@env-cli/connections';
import { httpAddressOf } from '@env-cli/support';

import { api } from '../api/clients.ts';
import { loginState, postLogin } from '../api/login.ts';
import { namespace } from '../base/place.ts';

/** The members with the lowest ids. They are enough for a failover, and keep the line short. */
const membersMax = 5;

/** The connection to this cluster, without a token. Without the right `inspect`, a member's console knows only its own address. */
export async function readConnection(canInspect: boolean): Promise<Connection> {
  const { mode, endpoint = 'localhost' } = loginState.get()!;
  const isLocal = mode === 'local';
  const [{ pem: ca }, { httpPort: port = 0, httpLoopback: isLoopback }, cluster] = await Promise.all([
    postLogin<{ pem: string }>('ca'),
    api.access.loginOptions({}),
    canInspect && !isLocal ? api.cluster.members({}) : null,
  ]);
  if (endpoint.startsWith('https://'))
    return { ...webSocketFieldsOf(addressesIn(endpoint)), namespace, tls: true, ca, systemCas: false, token: '' };
  const others = cluster?.members.slice(0, membersMax).map(({ apiAddress }) => apiAddress) ?? [];
  const endpoints = endpointsIn([endpoint, ...others].join());
  const direct = endpoints.flatMap((each) => httpAddressOf(each, { port, isLoopback }, true) ?? []);
  // Another address in the browser is that of a balancer, which can have a public certificate.
  const isBalanced = !isLocal && !direct.includes(location.origin);
  return {
    endpoints,
    urls: isBalanced ? [location.origin] : [...new Set(direct)],
    namespace,
    tls: true,
    ca,
    systemCas: isBalanced,
    token: '',
  };
}

export function addressesIn(list: string): string[] {
  return [...new Set(list.split(/\/?(?:[\s,]+|$)/))].filter((each) => each !== '');
}

export function endpointsIn(list: string): string[] {
  return addressesIn(list).map((each) => (/:\d+$/.test(each) ? each : `${each}:7371`));
}
