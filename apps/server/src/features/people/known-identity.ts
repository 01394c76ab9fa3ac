import { readPeople } from '@env-cli/access';
import { listsPerson, PolicySet } from '@env-cli/environments';

import { nearest } from '../../base/options/nearest.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { tokensOf } from '../access/token-rights.ts';

/** Throws `Refused` if no rule names an identity. The removal of a mistyped name would report success, and leave the real one its access. */
export function requireKnownIdentity({ tables, rights: { rules } }: Snapshot, name: string): void {
  const known = new Set([
    ...readPeople(tables).flatMap((person) => [person.name, person.madeBy]),
    ...rules.grants.flatMap(({ subject, givenBy }) => [subject, givenBy]),
  ]);
  for (const { service, madeBy } of tokensOf(tables, 'service:*')) known.add(`service:${service}`).add(madeBy);
  if (known.has(name) || new PolicySet(tables).allProtections(tables).some((each) => listsPerson(each, name))) return;
  const inOtherCase = [...known].find((each) => each.toLowerCase() === name.toLowerCase());
  // A removed identity has only its block left, and the removal can be repeated.
  if (inOtherCase === undefined && rules.limitOf(name) !== null) return;
  throw new Refused({ code: 'identity-unknown', name, meant: inOtherCase ?? nearest(name, [...known]) ?? '' });
}
