import type { Store } from '../stores/store-access.ts';
import type { StoreSpec } from '../stores/store-spec.ts';

/** The Store `env-cli/main` with the defaults of its CRD. */
export function exampleStore(fields: Partial<StoreSpec> = {}): Store {
  const spec: StoreSpec = {
    image: 'env-cli:test',
    members: 3,
    storage: { size: '20Gi' },
    backup: { enabled: true, interval: '6h', keepCount: 28, size: '20Gi' },
    upgrade: { paused: false, soak: '10m' },
    replaceLostAfter: '30m',
    rollouts: { paused: false },
    readers: { replicas: 0 },
    autoscaling: {
      enabled: false,
      min_replicas: 2,
      max_replicas: 10,
      target_cpu_utilization: 70,
      target_memory_utilization: 80,
      scale_up_cooldown: '1m',
      scale_down_cooldown: '10m',
    },
    ...fields,
  };
  const creationTimestamp = '2026-01-01T00:00:00Z';
  return { metadata: { namespace: 'env-cli', name: 'main', uid: 'u', resourceVersion: '1', creationTimestamp }, spec };
}
