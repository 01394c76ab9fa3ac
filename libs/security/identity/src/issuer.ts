/** Asymmetric algorithms only: with a shared key, each member could create tokens. */
export const signingAlgorithms = [
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
  'ES256',
  'ES384',
  'ES512',
  'EdDSA',
] as const;

export type SigningAlgorithm = (typeof signingAlgorithms)[number];

/** A claim that must have one of some values. */
export interface RequiredClaim {
  /** The name of the claim, or a path. See `claimIn`. */
  readonly claim: string;
  /** A `*` at the start or the end of a value stands for any characters. */
  readonly values: readonly string[];
}

/** An issuer of tokens, and the rules for its tokens. */
export interface IssuerSettings {
  /** The first part of the principals, such as `github` in `github:1234/5678`. */
  readonly name: string;
  /** The claim `iss` of its tokens. Several issuers can have the same URL, as Kubernetes clusters often do. */
  readonly url: string;
  /** A token must be for one of these recipients. */
  readonly audiences: readonly string[];
  readonly algorithms: readonly SigningAlgorithm[];
  readonly requiredClaims: readonly RequiredClaim[];
  /** Templates for the second part of the principal. The first one whose claims all exist applies. See `subjectOf`. */
  readonly subjects: readonly string[];
  /** The claim that lists the groups of a person. Empty if groups are not used. */
  readonly groupsClaim: string;
  /** A token ends at most this many seconds after the claim `iat`. */
  readonly tokenAgeMaxS: number;
  /** The public keys as a JSON Web Key Set. Empty if members load them from the issuer. */
  readonly keys: string;
  /** The address of the keys. Empty if the issuer names it at `/.well-known/openid-configuration`. */
  readonly keysUrl: string;
  /** PEM certificates that sign the certificate of the issuer's server. Empty for the CAs that Node.js trusts. */
  readonly ca: string;
  /** The id of the command line at the issuer. Empty if people cannot log in with this issuer. */
  readonly clientId: string;
  /** Some issuers require it even from programs on the machines of users. Every caller can read it. Needs feature level 4. */
  readonly publicClientSecret?: string;
  /** Scopes that a login requests besides `openid`. */
  readonly scopes: readonly string[];
}

/**
 * The settings that decide who gets which principal and which groups, as a text for comparisons. The others, such as keys and
 * recipients, decide only how it proves them.
 */
export function namingRulesOf(issuer: Pick<IssuerSettings, 'url' | 'requiredClaims' | 'subjects' | 'groupsClaim'>): string {
  const required = issuer.requiredClaims.map(({ claim, values }) => JSON.stringify([claim, values.toSorted()]));
  return JSON.stringify([issuer.url, required.toSorted(), issuer.subjects, issuer.groupsClaim]);
}

/** The recipients of accepted tokens. A login returns a token for the command line. */
export function audiencesOf({ audiences, clientId }: IssuerSettings): readonly string[] {
  return clientId === '' ? audiences : [...audiences, clientId];
}
