import type { RequiredClaim } from './issuer.ts';

export type Claims = Readonly<Record<string, unknown>>;

/**
 * Returns the value of a claim. A path that starts with `/` is a JSON pointer (RFC 6901) to a nested claim, such as
 * `/kubernetes.io/namespace`. Other paths are names.
 */
export function claimIn(claims: Claims, path: string): unknown {
  if (!path.startsWith('/')) return own(claims, path);
  let value: unknown = claims;
  for (const segment of path.slice(1).split('/')) value = own(value, segment.replaceAll('~1', '/').replaceAll('~0', '~'));
  return value;
}

function own(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null && Object.hasOwn(value, name)
    ? (value as Record<string, unknown>)[name]
    : undefined;
}

/**
 * Whether the issuer states that it has not verified the e-mail address or phone number in a claim (OpenID Connect Core, section 5.1).
 * A user can enter any address there. Some issuers send the statement as a string. Issuers that send none are trusted, as in Kubernetes.
 */
export function isUnverified(claims: Claims, path: string): boolean {
  if (!/(^|\/|~1)(email|phone_number)$/.test(path)) return false;
  const verified = claimIn(claims, `${path}_verified`);
  return verified !== undefined && verified !== true && verified !== 'true';
}

/** The strings of a claim that can identify the holder of a token. An unverified claim has none. */
export function trustedStringsIn(claims: Claims, path: string): readonly string[] {
  return isUnverified(claims, path) ? [] : stringsOf(claimIn(claims, path));
}

/** The strings of a claim: issuers also send numbers, booleans and lists of these. */
function stringsOf(value: unknown): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((each) => (Array.isArray(each) ? [] : stringsOf(each)));
  return ['string', 'number', 'boolean'].includes(typeof value) ? [String(value)] : [];
}

/** Whether a claim has one of the required values. Of a list, one element is enough. */
export function hasRequiredValue(claims: Claims, { claim, values }: RequiredClaim): boolean {
  return trustedStringsIn(claims, claim).some((found) => values.some((value) => isMatch(found, value)));
}

function isMatch(found: string, value: string): boolean {
  if (value.startsWith('*')) return found.endsWith(value.slice(1));
  if (value.endsWith('*')) return found.startsWith(value.slice(0, -1));
  return found === value;
}
