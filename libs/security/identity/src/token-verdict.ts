/** Who a token proves. */
export interface TokenIdentity {
  /** `ISSUER:SUBJECT`. */
  readonly principal: string;
  /** As `ISSUER/NAME`. */
  readonly groups: readonly string[];
  /** When the token was issued and when it ends, in milliseconds since 1970. */
  readonly issuedAtMs: number;
  readonly endMs: number;
}

/** The result of a verification. */
export type TokenVerdict =
  | { readonly kind: 'accepted'; readonly identity: TokenIdentity }
  | { readonly kind: 'expired' }
  /** `why` is for the audit and for `issuer test`. Clients do not get it. It never contains the token. */
  | { readonly kind: 'rejected'; readonly why: string }
  /** This member has no usable keys of the issuer. Another member can have them. */
  | { readonly kind: 'keys-away'; readonly issuer: string }
  /** Too many tokens wait, or too many tokens from this address failed within a second. */
  | { readonly kind: 'busy' };
