import { desired, idsOf, type LoadSample, sampleGapMsMax, type ScalingPolicy } from '@env-cli/operating';

import { messageOf } from '../../running/log.ts';
import { type Finding, met, unmet } from '../conditions.ts';
import { memberHost } from '../names.ts';
import { memberMetrics } from '../observing/member-metrics.ts';
import { stores } from '../store-access.ts';
import type { StoreSpec } from '../store-spec.ts';
import type { Turn } from '../turn.ts';
import { durationMs, quantityOf } from '../units.ts';

const cpuMetric = 'env_cli_process_cpu_seconds_total';
/** The resident memory includes pages of the state file, which do not fall with the load. */
const memoryMetric = 'env_cli_process_anonymous_bytes';
const sampleIntervalMsMin = 5_000;

type Values = Readonly<Record<string, number>>;

/** Scales the readers of one Store. A new operator has no samples, so it waits for a whole cooldown. */
export class Autoscaler {
  #samples: LoadSample[] = [];
  #previous = new Map<number, Values>();
  #finding: Finding = met('Measuring');

  async run(turn: Turn, ready: boolean): Promise<Finding | null> {
    const { kube, store, seen } = turn;
    const { metadata, spec } = store;
    // The links, mirrors and protections of one team, and the place for backups, must not stop the scaling.
    const hasAlarm = seen.cluster?.members.some(({ alarms }) =>
      alarms.some(
        (kind) =>
          !['frozen', 'emergency-write', 'protection-changed', 'protected-person-invited'].includes(kind) &&
          !kind.includes('mirror-') &&
          !kind.startsWith('backup'),
      ),
    );
    if (!spec.autoscaling.enabled || !ready || hasAlarm) {
      this.#samples = [];
      return spec.autoscaling.enabled
        ? unmet('Waiting', 'Readers do not scale while members change or an alarm is active.')
        : null;
    }
    if (seen.nowMs - (this.#samples.at(-1)?.atMs ?? 0) < sampleIntervalMsMin) return this.#finding;
    const policy = policyOf(spec);
    const sample = await this.#measure(turn, Object.keys(policy.targets));
    const oldestMs = sample.atMs - Math.max(policy.upCooldownMs, policy.downCooldownMs) - sampleGapMsMax;
    this.#samples = [...this.#samples.filter(({ atMs }) => atMs >= oldestMs), sample];
    const replicas = desired(this.#samples, policy, sample.atMs);
    if (replicas !== spec.readers.replicas) {
      await kube.patch(stores, metadata, {
        metadata: { resourceVersion: metadata.resourceVersion },
        spec: { readers: { replicas } },
      });
    }
    return this.#finding;
  }

  async #measure({ store, seen, objects, tls }: Turn, metrics: readonly string[]): Promise<LoadSample> {
    const atMs = Date.now();
    const ids = idsOf(seen.plan!.members.filter(({ kind }) => kind === 'reader'));
    const problems: string[] = [];
    const read = async (id: number): Promise<Values> => {
      const servername = memberHost(store.metadata, id);
      try {
        const all = await memberMetrics({ host: objects.pods.get(id)?.status?.podIP ?? servername, servername }, tls!);
        problems.push(...metrics.filter((name) => !(name in all)).map((name) => `Member ${id} has no metric ${name}.`));
        return Object.fromEntries(Object.entries(all).filter(([name]) => metrics.includes(name)));
      } catch (error) {
        problems.push(`Cannot read the metrics of member ${id}: ${messageOf(error)}`);
        return {};
      }
    };
    const current = new Map(await Promise.all(ids.map(async (id) => [id, await read(id)] as const)));
    const seconds = (atMs - (this.#samples.at(-1)?.atMs ?? NaN)) / 1_000;
    const readers = [...current].map(([id, values]) => loadOf(values, this.#previous.get(id) ?? {}, seconds));
    this.#previous = current;
    this.#finding = problems.length === 0 ? met('Measuring') : unmet('MetricsMissing', problems.toSorted()[0]);
    return { atMs, readers };
  }
}

/** Turns counters into rates. A counter has no rate in the first sample and after a restart. */
function loadOf(values: Values, previous: Values, seconds: number): Values {
  const loads = Object.entries(values).map(
    ([name, value]) => [name, name.endsWith('_total') ? (value - (previous[name] ?? NaN)) / seconds : value] as const,
  );
  return Object.fromEntries(loads.filter(([, load]) => load >= 0));
}

function policyOf({ autoscaling, resources: { requests, limits } = {} }: StoreSpec): ScalingPolicy {
  const cores = quantityOf(requests?.['cpu'] ?? limits?.['cpu'] ?? 0) || 1;
  const bytes = quantityOf(limits?.['memory'] ?? 0);
  return {
    replicasMin: autoscaling.min_replicas,
    replicasMax: autoscaling.max_replicas,
    upCooldownMs: durationMs(autoscaling.scale_up_cooldown),
    downCooldownMs: durationMs(autoscaling.scale_down_cooldown),
    targets: {
      [cpuMetric]: (cores * autoscaling.target_cpu_utilization) / 100,
      ...(bytes > 0 && { [memoryMetric]: (bytes * autoscaling.target_memory_utilization) / 100 }),
      ...Object.fromEntries((autoscaling.custom_metrics ?? []).map(({ name, target }) => [name, target])),
    },
  };
}
