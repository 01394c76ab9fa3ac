import type { IPodSpec, IPodStatus } from 'kubernetes-models/v1';

import type { ObjectMeta } from '../../../../../apps/operator/src/kube/resource.ts';

export interface Pod {
  readonly metadata: ObjectMeta & { readonly deletionGracePeriodSeconds?: number };
  readonly spec: IPodSpec;
  readonly status: IPodStatus;
}

export function isReady({ metadata, status }: Pod): boolean {
  return (
    metadata.deletionTimestamp === undefined &&
    (status.conditions ?? []).some((each) => each.type === 'Ready' && each.status === 'True')
  );
}

/** A field of the downward API, such as `metadata.name` or `metadata.labels['app']`. */
export function fieldOf(pod: Pod, path: string): string {
  const [dotted = '', key] = path.split(/\['|'\]/);
  const steps = [...dotted.split('.'), ...(key === undefined ? [] : [key])];
  const value = steps.reduce<unknown>((object, step) => (object as Record<string, unknown> | undefined)?.[step], pod);
  return typeof value === 'string' ? value : '';
}
