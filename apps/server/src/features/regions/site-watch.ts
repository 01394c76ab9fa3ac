import { siteProblemLengthMax, type SiteRisk } from '@env-cli/federation';
import { type LocatedMember, survivalOf } from '@env-cli/operating';

/** A voter can be away for this time before that counts as more than a restart. */
export const restartMsMax = 60_000;
/** The longest time between two calls of {@link SiteWatch.risk}. */
export const siteCheckMs = 1_000;

/** Knows whether this region survives the loss of any one site, and since when it does not. */
export class SiteWatch {
  #atRiskSinceMs: number | null = null;

  risk(members: readonly LocatedMember[], nowMs: number): SiteRisk | null {
    const voters = members.filter(({ voter }) => voter);
    const problem = problemOf(voters);
    if (problem === null) {
      this.#atRiskSinceMs = null;
      return null;
    }
    this.#atRiskSinceMs ??= nowMs;
    const absent = voters.filter(({ connected }) => !connected).map(({ memberId }) => memberId);
    const isChanging = absent.length > 0 || members.some(({ isJoining, replaces }) => isJoining || replaces !== null);
    const cause = absent.length === 0 ? '' : ` (voters that are not connected: ${absent.join(', ')})`;
    return {
      problem: `${problem}${cause}`.slice(0, siteProblemLengthMax),
      isLasting: !isChanging || nowMs - this.#atRiskSinceMs >= restartMsMax,
    };
  }
}

/** The sites are the values of `location.region`, or the zones if all voters have the same one. */
function problemOf(voters: readonly LocatedMember[]): string | null {
  if (voters.length < 3) return 'it has fewer than three voters';
  const scope = new Set(voters.flatMap(({ location }) => location?.region ?? [])).size > 1 ? 'region' : 'zone';
  const survival = survivalOf(voters).find((each) => each.scope === scope);
  if (survival === undefined) return 'location.region and location.zone do not give each of its voters a site';
  return survival.survives ? null : `it stops if it loses the site ${survival.needed.join(' or ')}`;
}
