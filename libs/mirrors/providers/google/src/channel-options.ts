import { type Proxy, type ProxyEnvironment, proxyFor } from '@env-cli/http';
import { TargetError } from '@env-cli/outbox';
import { grpc } from 'google-gax';

/** The proxy for a gRPC server; null if there is none. Throws an `HttpError` or a {@link TargetError} if it cannot be used. */
export function grpcProxyFor(origin: string, env: ProxyEnvironment): Proxy | null {
  const proxy = proxyFor(origin, env);
  if (proxy === null || proxy.url.protocol === 'http:') return proxy;
  const next = `use its http:// address, or add ${new URL(origin).hostname} to NO_PROXY`;
  throw new TargetError('unavailable', `gRPC cannot use the https:// proxy in ${proxy.variable}: ${next}`);
}

/** Options with which a client of the SDK uses this proxy, or none. By itself, gRPC reads only lower-case variables, with other rules. */
export function channelOptionsOf(proxy: Proxy | null, env: ProxyEnvironment): Readonly<Record<string, unknown>> {
  // An operator who sets the variable of gRPC wants its rules.
  if ((env['grpc_proxy'] ?? '') !== '') return {};
  if (proxy === null) return { 'grpc.enable_http_proxy': 0 };
  // No host has this name. With an empty list, gRPC would read `no_proxy`.
  const variables = { grpc_proxy: proxy.url.href, no_grpc_proxy: 'none.invalid' };
  return {
    'grpc.channelFactoryOverride': (...args: ConstructorParameters<typeof grpc.Channel>) =>
      withVariables(variables, () => new grpc.Channel(...args)),
  };
}

/** gRPC has no public option for a proxy. It reads its variables while it creates a channel, and no other code runs during that time. */
function withVariables<T>(variables: Readonly<Record<string, string>>, work: () => T): T {
  const before = Object.keys(variables).map((name) => [name, process.env[name]] as const);
  Object.assign(process.env, variables);
  try {
    return work();
  } finally {
    for (const [name, value] of before) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
  }
}
