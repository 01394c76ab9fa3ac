import type { ReadTables } from '@env-cli/keyspace';

import { linkLists, readLinkList } from '../links/link-rows.ts';
import type { PolicySet } from '../policies/policy-set.ts';
import { isListed, type Person, type Protection, strengthOf } from './protection.ts';

/** Dependents that one search reads. With more, an emergency needs an administrator. */
export const emergencyDependentsMax = 20_000;

/** Why the protections do not let a person make an emergency write. */
export type EmergencyObstacle =
  | { readonly kind: 'unprotected' }
  | { readonly kind: 'dependents' }
  /** The protection covers `environment`, which is one of the named ones or their dependent. */
  | { readonly kind: 'unlisted'; readonly environment: string; readonly isDependent: boolean; readonly protection: Protection };

/** Null if all protections of these environments, and of the dependents that change with them, list the person. */
export function obstacleOfEmergency(
  { tables, policies, namespace }: { readonly tables: ReadTables; readonly policies: PolicySet; readonly namespace: string },
  environments: readonly string[],
  person: Person,
): EmergencyObstacle | null {
  const names = [...new Set(environments)];
  const protectionsOf = (name: string): Protection[] => policies.protectionsOf(tables, namespace, name);
  const omits = ({ emergency = [], exempt }: Protection): boolean =>
    !isListed(emergency, person) && !exempt.includes(person.principal);
  for (const environment of names) {
    const found = protectionsOf(environment).find(omits);
    if (found !== undefined) return { kind: 'unlisted', environment, isDependent: false, protection: found };
  }
  // Without this, each writer could label an ordinary write as an emergency, which raises no alarm.
  if (!names.some((name) => protectionsOf(name).some(({ exempt }) => !exempt.includes(person.principal))))
    return { kind: 'unprotected' };
  let left = emergencyDependentsMax;
  for (const source of names) {
    const dependents = readLinkList(tables, linkLists.dependents(namespace, source), '', left + 1);
    left -= dependents.length;
    if (left < 0) return { kind: 'dependents' };
    for (const environment of dependents) {
      // A dependent under self-approval takes any change of its sources.
      const found = protectionsOf(environment).find((each) => strengthOf([each]) > 0 && omits(each));
      if (found !== undefined) return { kind: 'unlisted', environment, isDependent: true, protection: found };
    }
  }
  return null;
}
