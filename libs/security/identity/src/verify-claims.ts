import { type Claims, claimIn, hasRequiredValue, isUnverified } from './claims.ts';
import { groupsIn } from './groups.ts';
import type { IssuerSettings } from './issuer.ts';
import { effectiveSubjects } from './issuer-presets.ts';
import { claimsOfTemplate, principalBytesMax, subjectOf } from './subject.ts';
import type { TokenVerdict } from './token-verdict.ts';

/** Difference between the clocks of the issuer and of this member in seconds. */
export const clockToleranceS = 30;

const rejected = (why: string) => ({ kind: 'rejected', why }) as const;

/** Judges the claims of a token whose signature, issuer, audience and times `jose` has verified. */
export function verifyClaims(claims: Claims, issuer: IssuerSettings, nowMs: number): TokenVerdict {
  const { name, requiredClaims, subjects, tokenAgeMaxS } = issuer;
  const { iat, exp } = claims;
  if (typeof iat !== 'number' || typeof exp !== 'number') return rejected('the claims iat and exp are necessary');
  if (iat * 1_000 > nowMs + clockToleranceS * 1_000) return rejected('the token was issued in the future');
  const endMs = Math.min(exp, iat + tokenAgeMaxS, requestedEndS(claims)) * 1_000;
  if (endMs <= nowMs) return { kind: 'expired' };
  const missing = requiredClaims.find((required) => !hasRequiredValue(claims, required));
  if (missing !== undefined)
    return rejected(unverifiedIn(claims, [missing.claim]) ?? `the claim ${missing.claim} must be ${missing.values.join(' or ')}`);
  const subject = subjectOf(claims, effectiveSubjects(issuer));
  if (subject === null) {
    const unverified = unverifiedIn(claims, subjects.flatMap(claimsOfTemplate));
    return rejected(unverified ?? `the token has no claims for the subject ${subjects.join(' or ')}`);
  }
  const principal = `${name}:${subject}`;
  // The subject is ASCII.
  if (principal.length > principalBytesMax) return rejected(`the principal has more than ${principalBytesMax} bytes`);
  return { kind: 'accepted', identity: { principal, groups: groupsIn(claims, issuer), issuedAtMs: iat * 1_000, endMs } };
}

/**
 * The API server of Kubernetes extends some tokens to a year, for old clients. It then states the end that the pod requested, and the
 * kubelet replaces the token before it. Infinity for other tokens.
 */
function requestedEndS(claims: Claims): number {
  const end = claimIn(claims, '/kubernetes.io/warnafter');
  return typeof end === 'number' ? end : Infinity;
}

function unverifiedIn(claims: Claims, paths: readonly string[]): string | null {
  const path = paths.find((each) => isUnverified(claims, each));
  return path === undefined ? null : `the issuer has not verified the claim ${path}: ${path}_verified is not true`;
}
