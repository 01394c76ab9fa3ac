import { isSchemaHead, PolicySet, type Protection, strengthOf } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';
import { isFolderScope, type MirrorChange, type MirrorRow, protectedAffectedBy, type ProtectedScope } from '@env-cli/mirroring';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { type Demand, forCluster } from '../../../calls/rights/demand.ts';

const actions: Readonly<Record<MirrorChange['kind'], string>> = {
  update: 'this change of',
  delete: 'the deletion of',
  pause: 'a pause of',
  'take-back': 'a take-back by',
  bind: 'another environment for',
  forget: 'forgetting the objects of',
};

/** The protections of all namespaces. */
export function protectedScopesOf(tables: ReadTables): ProtectedScope[] {
  const policies = new PolicySet(tables);
  return policies.heads
    .filter((head) => !isSchemaHead(head))
    .map((head) => {
      const { namespace, scope } = head;
      return { namespace, scope, approvals: strengthOf([policies.policy(tables, head) as Protection]) };
    });
}

/** Demands `administer` if a change affects a protected environment. Check the control of the mirror first, because this names its environment. */
export function demandsOfChange({ tables, rights }: Snapshot, mirror: MirrorRow, change: MirrorChange): readonly Demand[] {
  const { namespace, definition } = mirror;
  const scopes = protectedScopesOf(tables).flatMap((each) => (each.namespace === namespace ? each.scope : []));
  const name = protectedAffectedBy(tables, mirror, scopes, change);
  if (name === null) return [];
  const isNamed = !isFolderScope(name) && rights.allows('read', { namespace, name });
  const affected = isNamed ? `the protected environment ${name}` : 'protected environments';
  const neededFor = `${actions[change.kind]} the mirror ${definition.name}, which delivers ${affected}`;
  return forCluster('administer').map((demand) => ({ ...demand, neededFor, nextStep: 'Ask an administrator' }));
}
