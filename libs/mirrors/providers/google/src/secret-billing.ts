import { type Billing, type BillingRequest, type ReadCalls, type StoredObject, TargetDenial } from '@env-cli/outbox';

import type { GoogleTarget } from './google-target.ts';
import { hasAlias, keptVersionsOf } from './old-versions.ts';
import { beforeRemoval } from './secret-removal.ts';
import { readAnnotation } from './secret-stamp.ts';
import { keyOf, type Secret, type Secrets } from './secrets.ts';

/** The secrets of a mirror, or all below the prefix, with their versions. It makes one call at a time, because deliveries share the quota. */
export async function* billedSecrets(
  secrets: Secrets,
  { names }: GoogleTarget,
  { mirror, earlier }: BillingRequest,
  calls: ReadCalls,
): AsyncGenerator<StoredObject> {
  let isDenied = false;
  for await (const listed of secrets.listed(calls, '')) {
    // Google also charges for disabled versions.
    const secret = beforeRemoval(listed);
    const key = keyOf(secret);
    const { stamps } = readAnnotation(secret);
    if (mirror !== null && stamps.at(-1)?.mirror !== mirror) continue;
    let billing = earlier.get(key);
    if (billing?.tag !== secret.etag || billing === undefined) {
      const live: readonly number[] | null = isDenied ? null : await liveVersionsOf(secrets, key, calls);
      isDenied = live === null;
      billing = billingOf(secret, live ?? likelyVersionsOf(secret), isDenied);
    }
    const environment = stamps.at(-1)?.environment ?? names.environmentOf(key);
    yield { key, environment, changedMs: null, secret: true, variables: null, stamps: async () => stamps, billing };
  }
}

function billingOf(secret: Secret, live: readonly number[], isAssumed: boolean): Billing {
  const { stamps, oldVersions } = readAnnotation(secret);
  return {
    isAdopted: stamps.at(-1)?.origin === 'adopted',
    mayBeAdopted: stamps.length > 0 && stamps.at(-1)!.origin === undefined,
    versions: live.length,
    destroyableVersions: live.slice(0, -1).filter((number) => oldVersions.includes(number) && !hasAlias(secret, number)).length,
    // Google charges for automatic replication as for one location.
    locations: secret.replication?.userManaged?.replicas?.length ?? 1,
    isAssumed,
    tag: secret.etag ?? '',
  };
}

/** The numbers of the enabled and the disabled versions, in ascending order. Null if the credentials may not list them. */
async function liveVersionsOf(secrets: Secrets, key: string, calls: ReadCalls): Promise<readonly number[] | null> {
  try {
    return (await secrets.versions.live(secrets.nameOf(key), key, calls)).map(({ number }) => number);
  } catch (error) {
    // Mirrors work without this permission.
    if (error instanceof TargetDenial) return null;
    throw error;
  }
}

/** The versions that the stamp names. It does not know those of other programs. */
function likelyVersionsOf(secret: Secret): readonly number[] {
  const { oldVersions, adoptedVersion, expectedVersion } = readAnnotation(secret);
  const newest =
    expectedVersion === null ? Math.max(0, ...oldVersions) + 1 : expectedVersion || Math.max(1, adoptedVersion, ...oldVersions);
  return [...new Set([adoptedVersion, ...keptVersionsOf(secret, newest), newest].filter(Boolean))].toSorted((a, b) => a - b);
}
