import { oneOf, type TargetOption } from './target-option.ts';

/** How a mirror restarts workloads after a change. */
export interface RolloutPolicy {
  /** What happens if a workload does not become healthy with new content. */
  readonly onFailure: 'rollback' | 'leave';
  /** Time in which a workload must become healthy, in milliseconds. */
  readonly timeoutMs: number;
  /** Shortest time between two restarts of a healthy workload, in milliseconds. */
  readonly restartIntervalMs: number;
}

/** The longest duration of an option: 24 hours. */
export const durationMsMax = 86_400_000;

const duration = {
  isValid: (value: string) => /^\d{1,8}$/.test(value) && Number(value) <= durationMsMax,
  allowed: 'a duration of at most 24 hours, such as 90s, 10m or 24h',
};

/** The options of every mirror that restarts workloads. */
export const rolloutOptions: readonly TargetOption[] = [
  {
    key: 'on_failure',
    property: 'onFailure',
    flag: '--on-failure <policy>',
    text: 'what to do if a workload does not become healthy: restore the previous content, or leave the new one',
    default: 'rollback',
    canUpdate: true,
    ...oneOf('rollback', 'leave'),
  },
  {
    key: 'rollout_timeout_ms',
    property: 'rolloutTimeoutMs',
    flag: '--rollout-timeout <duration>',
    text: 'time in which a restarted workload must become healthy, from 30s to 24h',
    default: '600000',
    defaultText: '`10m`',
    argument: 'duration',
    // Every platform needs some time to start new instances. With a shorter timeout, each rollout would be rolled back.
    requestedMsMin: 30_000,
    canUpdate: true,
    ...duration,
  },
  {
    key: 'restart_interval_ms',
    property: 'restartIntervalMs',
    flag: '--restart-interval <duration>',
    text: 'shortest time between two restarts of the same workload, at most 24h',
    default: '60000',
    defaultText: '`1m`',
    argument: 'duration',
    canUpdate: true,
    ...duration,
  },
];

/** The policy in the options of a definition, by the keys of {@link rolloutOptions}. */
export function rolloutPolicyOf(values: Readonly<Record<string, string>>): RolloutPolicy {
  return {
    onFailure: values['on_failure'] as RolloutPolicy['onFailure'],
    timeoutMs: Number(values['rollout_timeout_ms']),
    restartIntervalMs: Number(values['restart_interval_ms']),
  };
}
