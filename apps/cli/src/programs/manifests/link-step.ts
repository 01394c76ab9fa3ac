import type { Environment, LinkGrant, Operation } from '@env-cli/client';

import { type EnvironmentManifest, formatScope } from '../../manifest-format/manifest.ts';
import type { Difference } from './plan.ts';

/** Changes parents and link grants. `revoke` has the scopes that `--prune` removes. */
export function linkStepOf(
  { name: environment, parents, linkGrants }: EnvironmentManifest,
  current: Environment | null,
  revoke: readonly string[],
): { readonly changes: readonly Difference[]; readonly operations: readonly Operation[] } {
  const changes: Difference[] = [];
  const operations: Operation[] = [];
  const before = current?.links?.parents.join(', ') ?? '';
  if (parents !== null && parents.join(', ') !== before) {
    operations.push({ kind: 'set-parents', environment, parents });
    changes.push(differenceOf('link parents', before, parents.join(', ')));
  }
  const granted = new Map(current?.links?.grants.map((grant) => [grant.scope, formatGranted(grant)]));
  const give = (linkGrants ?? []).filter((grant) => granted.get(grant.scope) !== formatGranted(grant));
  if (give.length + revoke.length > 0) operations.push({ kind: 'link-grants', environment, give, revoke });
  const grantChange = (scope: string, after: string): Difference =>
    differenceOf(`link grant ${formatScope(scope)}`, granted.get(scope) ?? '', after);
  changes.push(
    ...give.map((grant) => grantChange(grant.scope, formatGranted(grant))),
    ...revoke.map((scope) => grantChange(scope, '')),
  );
  return { changes, operations };
}

/** Compares two descriptions. An empty one stands for a missing part. */
export function differenceOf(key: string, before: string, after: string): Difference {
  if (before === '') return { key, action: 'create', note: after };
  return after === '' ? { key, action: 'delete', note: before } : { key, action: 'update', note: `${before} → ${after}` };
}

function formatGranted({ variables = [] }: LinkGrant): string {
  return variables.toSorted().join(', ') || 'all variables';
}
