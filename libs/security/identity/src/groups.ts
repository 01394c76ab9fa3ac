import { type Claims, claimIn, trustedStringsIn } from './claims.ts';
import type { IssuerSettings } from './issuer.ts';
import { encoded, principalBytesMax } from './subject.ts';

/** Number of groups of an identity. Microsoft Entra names at most 200 groups in a token. */
const groupsMax = 200;

type GroupSettings = Pick<IssuerSettings, 'name' | 'groupsClaim'>;

/** The groups of a token, as `ISSUER/NAME`. */
export function groupsIn(claims: Claims, { name, groupsClaim }: GroupSettings): readonly string[] {
  if (groupsClaim === '') return [];
  return trustedStringsIn(claims, groupsClaim)
    .map((group) => `${name}/${encoded(group, true)}`)
    .filter(({ length }) => length <= principalBytesMax)
    .slice(0, groupsMax);
}

/** Explains in sentences why grants to groups do not apply to a token, and what to do. Null if no groups are missing. */
export function groupsProblem(claims: Claims, issuer: GroupSettings): string | null {
  const { groupsClaim } = issuer;
  if (groupsClaim === '') return null;
  const fewer = 'An administrator can make the issuer send only the groups that env-cli needs.';
  if (claimIn(claims, groupsClaim) !== undefined) {
    const ignored = trustedStringsIn(claims, groupsClaim).length - groupsIn(claims, issuer).length;
    if (ignored === 0) return null;
    const limits = `at most ${groupsMax} groups, with names of at most ${principalBytesMax} bytes`;
    return `The cluster ignores ${ignored} of the groups in the token, because it uses ${limits}. ${fewer}`;
  }
  // OpenID Connect Core, section 5.6.2. Microsoft Entra sends such a reference for more than 200 groups.
  const references = claimIn(claims, '_claim_names') as Claims;
  if (claimIn(references, groupsClaim) !== undefined)
    return `The token contains only a reference to its groups, because there are too many. Grants to groups do not apply. ${fewer}`;
  return `The token has no claim ${groupsClaim}, so grants to groups do not apply. Many issuers send it only for a scope, which an administrator can add with 'env-cli issuer create … --scope groups'.`;
}
