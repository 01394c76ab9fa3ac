import { randomUUID } from 'node:crypto';
import { once, setMaxListeners } from 'node:events';
import { hostname } from 'node:os';

import { kubeconfigAccess, podAccess } from '@env-cli/provider-kubernetes/access';
import { repeatedFlagWarnings } from '@env-cli/support';
import { destination, pino, stdTimeFunctions } from 'pino';

import { runEnvironments } from './environments/environment-controller.ts';
import { Connection } from './kube/connection.ts';
import { Kube } from './kube/kube.ts';
import type { OperatorContext } from './running/context.ts';
import { holdLeadership } from './running/leadership.ts';
import { Lease } from './running/lease.ts';
import { messageOf } from './running/log.ts';
import { serveMetrics } from './running/metrics-server.ts';
import { OperatorMetrics } from './running/metrics.ts';
import { helpText, type OperatorOptions, readOptions } from './running/options.ts';
import { runStores } from './stores/store-controller.ts';

const usageExitCode = 2;

async function start(options: OperatorOptions): Promise<OperatorContext> {
  if (options.context === null && process.env['KUBERNETES_SERVICE_HOST'] === undefined)
    throw new Error('this process does not run in a pod. Select a context of your kubeconfig file with --context');
  const access = options.context === null ? podAccess(process.env) : kubeconfigAccess(options.context, process.env);
  const metrics = new OperatorMetrics();
  const kube = new Kube(new Connection(access, (method, status) => metrics.requests.inc({ method, status })));
  const log = pino(
    { level: options.logLevel, base: null, timestamp: stdTimeFunctions.isoTime, formatters: { level: (level) => ({ level }) } },
    destination({ dest: process.stderr.fd, sync: true }),
  );
  for (const warning of repeatedFlagWarnings(process.argv, ['namespace', 'namespaces'])) log.warn(warning);
  const stop = new AbortController();
  // Each watch listens to this signal.
  setMaxListeners(0, stop.signal);
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop.abort());
  const context = { kube, options, log, metrics, signal: stop.signal };
  log.info({ metricsPort: await serveMetrics(context) }, 'started');
  return context;
}

async function run(context: OperatorContext): Promise<void> {
  const { kube, options, log, metrics, signal } = context;
  const onLeader = (): void => {
    log.info('this process is the leader');
    metrics.leader.set(1);
    // Controllers handle all expected errors. Any other error ends the process.
    void Promise.all([runStores(context), runEnvironments(context)]);
  };
  if (options.lease === null) {
    onLeader();
    await once(signal, 'abort');
    return;
  }
  const lease = new Lease(kube, { namespace: options.namespace, name: options.lease }, `${hostname()}_${randomUUID()}`);
  await holdLeadership(context, lease, onLeader);
}

async function main(args: readonly string[]): Promise<number> {
  if (args.includes('--help') || args.includes('-h')) {
    process.stdout.write(`${helpText}\n`);
    return 0;
  }
  let context: OperatorContext;
  try {
    context = await start(readOptions(args));
  } catch (error) {
    process.stderr.write(`env-cli-operator: ${messageOf(error)}. See 'env-cli-operator --help'.\n`);
    return usageExitCode;
  }
  await run(context);
  return 0;
}

// Each step follows from the observed state, so the next leader continues interrupted work.
process.exit(await main(process.argv.slice(2)));
