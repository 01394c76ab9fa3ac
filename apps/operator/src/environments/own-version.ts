import type { Client, Environment } from '@env-cli/client';
import { marks } from '@env-cli/delivering';

/** After more inherited changes without a write of the operator, the author counts as unknown. */
const inheritedChangesMax = 10_000;
const pageSizeMax = 100;

/** Adds `ownVersion` if the history shows that all changes after the version in the label were inherited. */
export async function withOwnVersion(
  { environments }: Client,
  environment: Environment,
): Promise<Environment & { readonly ownVersion?: number }> {
  const ownVersion = Number(environment.labels[marks.version]);
  const count = environment.version - ownVersion;
  if (!(Number.isInteger(count) && count > 0 && count <= inheritedChangesMax)) return environment;
  let expected = environment.version;
  for await (const change of environments.history(environment.name, { home: false, pageSize: Math.min(count, pageSizeMax) })) {
    if (change.revision > environment.modifyRevision) continue;
    if (change.version !== expected || !change.causes?.length) break;
    if (--expected === ownVersion) return { ...environment, ownVersion };
  }
  return environment;
}
