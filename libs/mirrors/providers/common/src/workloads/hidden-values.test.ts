import { TargetError } from '@env-cli/outbox';
import { afterEach, expect, test } from '@jest/globals';

import { StoreHarness } from '../testing/store-harness.ts';
import { MemoryPlatform } from './testing/memory-platform.ts';
import { openOn, targetOf } from './testing/workload-under-test.ts';
import type { PlatformWorkload, WorkloadPlatform } from './workload-platform.ts';

/** Hides all values that mirrors write, and needs them again for each write. */
class HidingPlatform implements WorkloadPlatform {
  readonly noun = 'group';
  readonly memory = new MemoryPlatform();
  readonly #hidden = new Map<string, string>();

  async describe(name: string, calls: Parameters<WorkloadPlatform['describe']>[1]): Promise<PlatformWorkload | null> {
    const workload = await this.memory.describe(name, calls);
    if (workload === null) return null;
    const variables = [...workload.variables].map(
      ([each, value]) => [each, this.#hidden.get(each) === value ? null : value] as const,
    );
    return { ...workload, variables: new Map(variables), hidesValues: true };
  }

  async change(...[name, workload, changes, calls]: Parameters<WorkloadPlatform['change']>): Promise<void> {
    const lost = [...workload.variables].filter(
      ([each, value]) => value === null && !changes.set.has(each) && !changes.remove.has(each),
    );
    if (lost.length > 0) throw new TargetError('refused', `the write would lose ${lost.map(([each]) => each).join(', ')}`);
    for (const [each, value] of changes.set) if (!each.startsWith('ENV_CLI_MIRROR_')) this.#hidden.set(each, value);
    await this.memory.change(name, { ...this.memory.workloads.get(name)!, version: workload.version }, changes, calls);
  }

  list(calls: Parameters<WorkloadPlatform['list']>[0]): ReturnType<WorkloadPlatform['list']> {
    return this.memory.list(calls);
  }

  async close(): Promise<void> {}
}

const opened: StoreHarness[] = [];
afterEach(async () => {
  for (const harness of opened.splice(0)) await harness.close();
});

async function mirrorTo(platform: HidingPlatform, onDrift: 'overwrite' | 'import' = 'overwrite') {
  const harness: StoreHarness = new StoreHarness((definition, context) =>
    openOn(platform, targetOf(), () => harness.host.nowMs())(definition, context),
  );
  opened.push(harness);
  harness.define({ layout: 'blob', deleteShareMaxPercent: 100, onDrift });
  await harness.startLeader();
  return harness;
}

test('a withdrawal writes hidden values again that the workload had before the mirror', async () => {
  const platform = new HidingPlatform();
  platform.memory.deploy('shop', { PORT: '80' });
  const harness = await mirrorTo(platform);
  harness.cluster.write('shop', { PORT: '80', A: '1' });
  await harness.settled();
  expect(platform.memory.contentOf('shop')).toEqual({ PORT: '80', A: '1' });
  harness.cluster.remove('shop');
  await harness.settled();
  expect(platform.memory.contentOf('shop')).toEqual({ PORT: '80' });
});

test('a failed first delivery keeps hidden values that the workload had before the mirror', async () => {
  const platform = new HidingPlatform();
  platform.memory.deploy('shop', { PORT: '80' });
  platform.memory.rolloutOf = (_name, variables) =>
    variables.has('BROKEN') ? { state: 'failed', progress: 'it ends' } : { state: 'healthy', progress: 'it runs' };
  const harness = await mirrorTo(platform);
  harness.cluster.write('shop', { PORT: '80', BROKEN: '1' });
  await harness.settled();
  expect(platform.memory.contentOf('shop')).toEqual({ PORT: '80' });
});

test('a visible value among hidden ones is a change by another program, and can be imported', async () => {
  const platform = new HidingPlatform();
  platform.memory.deploy('shop');
  const harness = await mirrorTo(platform, 'import');
  harness.cluster.write('shop', { A: '1', B: '2' });
  await harness.settled();
  platform.memory.deploy('shop', { A: 'edited' });
  await harness.advance(1_500_000);
  await harness.settled();
  expect(harness.cluster.selected(1).get('shop')).toEqual({ A: 'edited', B: '2' });
});
