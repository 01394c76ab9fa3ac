import type { ProbeReport } from '@env-cli/outbox';
import type { TargetUnderTest } from '@env-cli/outbox/testing';

import { StoreHarness } from './store-harness.ts';

let probeCount = 0;

/** Tests a target as a new leader. `outcome` has the steps that are not simply `ok`, with their missing permissions. */
export async function probeTarget(
  target: Pick<TargetUnderTest, 'definition' | 'open' | 'hasWorkloads'>,
): Promise<ProbeReport & { readonly outcome: Readonly<Record<string, string>>; readonly missing: readonly string[] }> {
  const harness = new StoreHarness(target.open);
  try {
    const worker = await harness.startLeader();
    // The calls of a mirror worker would mix with those of the test.
    harness.kill();
    harness.define(target.definition);
    harness.host.randomValue = ++probeCount / 10_000;
    const { namespace, definition } = (await harness.cluster.mirrors())[0]!;
    const running = worker.probe({ namespace, definition, hasWorkloads: target.hasWorkloads ?? false, environments: ['shop'] });
    let isOver = false;
    const [report] = await Promise.all([running.finally(() => (isOver = true)), harness.until(() => isOver)]);
    const results = report.steps.map((step) => [step.action, [step.result, ...step.missingPermissions].join(' ')] as const);
    const missing = [...new Set(report.steps.flatMap(({ missingPermissions }) => missingPermissions))];
    return { ...report, missing, outcome: Object.fromEntries(results.filter(([, result]) => result !== 'ok')) };
  } finally {
    await harness.close();
  }
}
