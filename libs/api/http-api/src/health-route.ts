import type { Route } from './listener/exchange.ts';

const readyPath = '/readyz';
const sealStatusPath = '/v1/sys/seal-status';
const paths = new Set([readyPath, sealStatusPath, '/v1/sys/health']);

/** The readiness of a member, for load balancers and clients of Vault. It needs no identity, so it names no cause. */
export function healthRoute(isReady: () => boolean): Route {
  return {
    name: 'health',
    methods: ['GET', 'HEAD'],
    isForProbes: true,
    matches: (path) => paths.has(path),
    serve: (exchange) => {
      const ready = isReady();
      const status = ready || exchange.path === sealStatusPath ? 200 : 503;
      if (exchange.path === readyPath)
        return exchange.respond(status, { 'content-type': 'text/plain; charset=utf-8' }, ready ? 'ready\n' : 'not ready\n');
      // Spring reads `sealed`, and not the status. With a `version`, clients would expect the features of that version of Vault.
      return exchange.respondJson(status, {
        initialized: true,
        sealed: !ready,
        standby: false,
        performance_standby: false,
        server_time_utc: Math.floor(Date.now() / 1_000),
      });
    },
  };
}
