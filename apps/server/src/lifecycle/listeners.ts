import type { INestMicroservice } from '@nestjs/common';

import { bindRefused, isLoopback } from '../base/addresses.ts';
import { HttpListener, type HttpOptions } from '../base/observability/http.ts';
import type { OptionValues } from '../base/options/table.ts';
import type { Service } from '../base/services.ts';
import type { TlsIdentity } from '../base/tls/tls-identity.ts';
import type { ClientConnections } from '../calls/connections/client-connections.ts';
import { BindFailed, PulledServer } from '../transport/grpc/pulled-server.ts';

/** Serves /metrics, /livez and /readyz. */
export function httpService(
  options: OptionValues,
  tls: TlsIdentity | null,
  connections: ClientConnections,
  sources: Pick<HttpOptions, 'metrics' | 'live' | 'ready'>,
): Service<HttpListener> {
  const address = { host: options['observability.metrics_host'], port: options['observability.metrics_port'] };
  return {
    start: async () => {
      // A local probe needs no TLS.
      const http = new HttpListener({ ...address, ...sources, tls: isLoopback(address.host) ? null : tls });
      http.onConnection((socket) => connections.accept(socket, 'metrics'));
      try {
        await http.listen();
      } catch (error) {
        throw bindRefused('observability.metrics_port', 'metrics-port', address, error);
      }
      return http;
    },
    stop: (http) => http.close(),
  };
}

/** Serves the API to clients and to other members. At the stop, it rejects new calls and waits for the running ones. */
export function apiListenerService(app: INestMicroservice, options: OptionValues): Service<{ readonly port: number }> {
  return {
    start: async () => {
      try {
        // It also runs the hooks of the modules. An earlier `init()` would run them twice.
        await app.listen();
      } catch (error) {
        throw error instanceof BindFailed ? bindRefused('server.listen', 'listen', options['server.listen'], error) : error;
      }
      return app.get(PulledServer);
    },
    stop: () => app.close(),
  };
}
