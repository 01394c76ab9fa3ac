import { createHash } from 'node:crypto';

import { Probe } from '../probe/probe.ts';
import type { ProbeReport } from '../probe/probe-report.ts';
import type { ProbeHost } from '../probe/probe-steps.ts';
import type { TargetUnderTest } from './conformance-harness.ts';
import { FakeCluster } from './fake-cluster.ts';

interface Summary extends ProbeReport {
  /** The results of the steps, separated by spaces. */
  readonly results: string;
  readonly missing: readonly string[];
}

let probeCount = 0;
const host: ProbeHost = {
  random: () => ++probeCount / 10_000,
  after: (_delayMs, callback) => {
    callback();
    return () => {};
  },
};
const context = {
  owner: { clusterId: 'c0ffee', mirror: 'default/probed' },
  hash: (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex'),
};
const call = <T>(made: (signal: AbortSignal) => Promise<T>) => made(new AbortController().signal);

/** Tests the target of a mirror of the environment `shop`, without delays and time limits. */
export async function probeTarget(target: Pick<TargetUnderTest, 'definition' | 'open' | 'hasWorkloads'>): Promise<Summary> {
  const cluster = new FakeCluster();
  cluster.define(1, target.definition);
  const { namespace, definition } = (await cluster.mirrors())[0]!;
  const provider = target.open(definition, context);
  try {
    const request = { namespace, definition, hasWorkloads: target.hasWorkloads ?? false, environments: ['shop'] };
    const report = await new Probe(provider, { read: call, write: call }, context, host).run(request);
    const missing = [...new Set(report.steps.flatMap(({ missingPermissions }) => missingPermissions))];
    return { ...report, missing, results: report.steps.map(({ result }) => result).join(' ') };
  } finally {
    await provider.close();
  }
}
