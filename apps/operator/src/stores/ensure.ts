import { createHash } from 'node:crypto';

import type { Kube, Manifest } from '../kube/kube.ts';
import type { KubeObject, Resource } from '../kube/resource.ts';
import { Blocked } from './blocked.ts';
import { annotations, labels } from './names.ts';
import type { Strings } from './store-spec.ts';

export function hashOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 16);
}

/** Writes an object only if it is missing or its manifest has changed. */
export async function ensure(kube: Kube, resource: Resource, manifest: Manifest): Promise<void> {
  const existing = await kube.get(resource, manifest.metadata);
  if (!isApplied(existing, hashOf(manifest))) await applyOver(kube, resource, existing, manifest);
}

export function isApplied(existing: KubeObject | null, hash: string): boolean {
  return existing?.metadata.annotations?.[annotations.applied] === hash;
}

/** Applies a manifest on the condition that `existing` is unchanged. */
export async function applyOver(
  kube: Kube,
  resource: Resource,
  existing: KubeObject | null,
  manifest: Manifest,
  hash: string = hashOf(manifest),
): Promise<void> {
  const store = (manifest.metadata['labels'] as Strings | undefined)?.[labels.store];
  if (existing && store !== undefined) refuseForeign(resource, existing, store);
  const metadata = {
    ...manifest.metadata,
    resourceVersion: existing?.metadata.resourceVersion,
    annotations: { ...(manifest.metadata['annotations'] as Strings | undefined), [annotations.applied]: hash },
  };
  await kube.apply(resource, { ...manifest, metadata }, { manager: 'env-cli-store', force: true });
}

export function refuseForeign({ kind }: Resource, { metadata }: KubeObject, store: string): void {
  if (metadata.labels?.[labels.store] === store) return;
  throw new Blocked(
    'NameTaken',
    `The ${kind} ${metadata.name} lacks the label ${labels.store}=${store}. Delete it, or give the Store another name.`,
  );
}
