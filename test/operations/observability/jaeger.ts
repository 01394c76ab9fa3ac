import { join } from 'node:path';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { Program } from '../../kit/program.ts';

/** A span as the query service of Jaeger returns it. Times are microseconds. */
export interface JaegerSpan {
  readonly spanID: string;
  readonly operationName: string;
  readonly references: readonly { readonly spanID: string }[];
  readonly startTime: number;
  readonly duration: number;
  readonly tags: readonly { readonly key: string; readonly value: unknown }[];
}

export interface Jaeger {
  readonly endpoint: string;
  /** Empty while Jaeger starts or does not know the trace. */
  spansOf(traceId: string): Promise<readonly JaegerSpan[]>;
}

const listeners = [
  'collector.http-server',
  'query.http-server',
  'collector.grpc-server',
  'query.grpc-server',
  'admin.http',
  'http-server',
];
const udpListeners = ['jaeger-binary', 'jaeger-compact', 'zipkin-compact'];

/** Starts the real Jaeger on loopback. It keeps traces in memory. */
export async function startJaeger(bin: string): Promise<Jaeger> {
  const ports = await freePorts(listeners.length);
  const flags = [
    ...listeners.map((name, at) => `--${name}.host-port=127.0.0.1:${ports[at]}`),
    ...udpListeners.map((name) => `--processor.${name}.server-host-port=127.0.0.1:0`),
  ];
  // Jaeger would send its own traces to a default port.
  const jaeger = new Program([join(bin, 'jaeger-all-in-one'), ...flags], { env: { JAEGER_DISABLED: 'true' } });
  return {
    endpoint: `http://127.0.0.1:${ports[0]}/api/traces`,
    spansOf: async (traceId) => {
      if (!jaeger.isRunning) throw new Error(`Jaeger has ended: ${jaeger.output}`);
      const response = await fetch(`http://127.0.0.1:${ports[1]}/api/traces/${traceId}`).catch(() => null);
      const body = (await response?.json()) as { data: { spans: JaegerSpan[] }[] | null } | undefined;
      return body?.data?.[0]?.spans ?? [];
    },
  };
}
