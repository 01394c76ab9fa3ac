import { ensure } from '../ensure.ts';
import { regionService } from '../manifests/services.ts';
import { labels, partName } from '../names.ts';
import { services } from '../resources.ts';
import type { Turn } from '../turn.ts';

/** Keeps the Service for other regions while the Store is a region. */
export async function keepRegionService({ kube, store: { metadata, spec } }: Turn): Promise<void> {
  if (spec.region) return await ensure(kube, services, regionService(metadata, spec.region));
  const existing = await kube.get(services, partName(metadata, 'region'));
  if (existing?.metadata.labels?.[labels.store] === metadata.name) await kube.delete(services, existing.metadata);
}
