import { hasStatus } from '../../kube/kube-error.ts';
import type { Kube } from '../../kube/kube.ts';
import { labels } from '../names.ts';
import type { StoreObjects } from '../observing/store-objects.ts';
import { pods } from '../resources.ts';

/** Copies region and zone from each node to its pod, because a pod can read only its own labels. Returns the changed objects. */
export async function locatePods(kube: Kube, objects: StoreObjects): Promise<StoreObjects> {
  const located = new Map(objects.pods);
  for (const [id, { metadata }] of objects.pods) {
    const missing = Object.entries(objects.nodes.get(id)?.metadata.labels ?? {}).filter(
      ([key]) => (key === labels.region || key === labels.zone) && metadata.labels?.[key] === undefined,
    );
    if (missing.length === 0) continue;
    const patch = { metadata: { resourceVersion: metadata.resourceVersion, labels: Object.fromEntries(missing) } };
    try {
      located.set(id, await kube.patch(pods, metadata, patch));
    } catch (error) {
      // The pod has changed or is gone, which starts another turn.
      if (!hasStatus(error, 404, 409)) throw error;
    }
  }
  return { ...objects, pods: located };
}
