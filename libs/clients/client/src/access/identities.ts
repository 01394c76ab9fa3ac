import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { timestampDate, timestampFromDate } from '@bufbuild/protobuf/wkt';
import {
  Access as Service,
  AccessChangeRequestSchema,
  AccessCreateTokenRequestSchema,
  AccessDeleteTokenRequestSchema,
  type AccessEditSchema,
  AccessIssuersRequestSchema,
  AccessLoginOptionsRequestSchema,
  AccessTestTokenRequestSchema,
  type AccessToken,
  AccessTokensRequestSchema,
} from '@env-cli/wire';

import type { Calls } from '../calls/calls.ts';
import { type Header, headerOf } from '../calls/header.ts';
import { Listing, type Page } from '../calls/listing.ts';
import type { CallOptions } from '../calls/options.ts';

/** A claim that must have one of some values. */
export interface RequiredClaim {
  /** The name of the claim, or a JSON pointer to a nested claim, such as `/kubernetes.io/namespace`. */
  readonly claim: string;
  /** A `*` at the start or the end stands for any characters. */
  readonly values: readonly string[];
}

/** An issuer whose tokens the cluster accepts. */
export interface IssuerDefinition {
  /** The first part of the principals: `NAME:SUBJECT`. */
  readonly name: string;
  /** The claim `iss` of its tokens. */
  readonly url: string;
  /** A token must be for one of these recipients. */
  readonly audiences: readonly string[];
  /** Accepted algorithms of signatures, such as `RS256`. */
  readonly algorithms: readonly string[];
  readonly requiredClaims: readonly RequiredClaim[];
  /**
   * Templates for the second part of the principal, such as `{sub}`. The first one whose claims all exist applies. `{CLAIM!=A,B}`
   * counts as missing if the claim has one of these values.
   */
  readonly subjects: readonly string[];
  /** The claim with the groups of a person. Empty if groups are not used. */
  readonly groupsClaim: string;
  /** A token ends at most this many seconds after it was issued. */
  readonly tokenAgeMaxSeconds: number;
  /** The public keys as a JSON Web Key Set. Empty if the members load them from the issuer. */
  readonly keys: string;
  /** The address of the keys. Empty if the issuer names it. */
  readonly keysUrl: string;
  /** PEM certificates that sign the certificate of the issuer's server. Empty for the public CAs. */
  readonly ca: string;
  /** The id of the command line at the issuer. Empty if people cannot log in with this issuer. */
  readonly clientId: string;
  /**
   * The secret that some issuers, such as Google, require from programs on the machines of users. Every caller can read it. Defaults to
   * none.
   */
  readonly publicClientSecret?: string;
  /** Scopes that a login requests besides `openid`. */
  readonly scopes: readonly string[];
}

/** A token of a service, without its secret. */
export interface ServiceToken {
  readonly id: string;
  readonly namespace: string;
  /** The path of the service. Its principal is `service:NAMESPACE/PATH`. */
  readonly service: string;
  readonly expireTime: Date;
  readonly createdBy: string;
  readonly createTime: Date;
  readonly reason: string;
  /** The start of the day (UTC) on which the token was last used. Null if it was not used. Can be ten minutes late. */
  readonly lastUseDay: Date | null;
  /** Present if an administrator has blocked the service, so that members refuse the token. */
  readonly blocked?: true;
}

export interface ServiceTokenPage extends Page<ServiceToken> {
  readonly header: Header;
}

/** Limits the proofs that members accept for one identity. */
export interface IdentityLimit {
  readonly subject: string;
  /** No proof is accepted. */
  readonly blocked: boolean;
  /**
   * Certificates and tokens from before this time are not accepted. Null for no limit. Certificates of `env-cli certs` start one hour
   * before their creation, except with `env-cli certs user --start-now`.
   */
  readonly issuedAfter: Date | null;
}

export interface CreateTokenOptions extends CallOptions {
  /** At most 365 days from now. Defaults to 30 days from now. */
  readonly expireTime?: Date;
  readonly reason?: string;
}

export interface ChangeIdentitiesOptions extends CallOptions {
  readonly reason?: string;
}

/** A new token. It cannot be read again. */
export interface CreatedToken {
  readonly header: Header;
  readonly id: string;
  readonly token: string;
  readonly expireTime: Date;
}

/** Whether a member accepts a token of an issuer. */
export interface TokenTest {
  readonly header: Header;
  /** Null if the member refuses the token. */
  readonly accepted: { readonly principal: string; readonly groups: readonly string[]; readonly expireTime: Date } | null;
  /** Why the member refuses the token. Empty if it accepts the token. */
  readonly problem: string;
  /** The claims of the token. Null if it is no JSON Web Token. */
  readonly claims: Readonly<Record<string, unknown>> | null;
}

/** An issuer with which people can log in. */
export interface LoginOption {
  readonly issuer: string;
  readonly url: string;
  readonly clientId: string;
  /** Empty if the issuer needs none. */
  readonly publicClientSecret: string;
  readonly scopes: readonly string[];
  /** The claim with the groups of a person. Empty if groups are not used. */
  readonly groupsClaim: string;
}

const read = { repeatable: 'repeatable', began: -1 } as const;
const change = { repeatable: 'repeatable', began: null } as const;

/** The identities that the cluster knows: tokens of services, issuers of tokens, and blocked identities. */
export class Identities {
  readonly #calls: Calls;

  /** @internal */
  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** Creates a token for a service. Only the result contains the token, because the cluster stores a hash. */
  async createToken(service: string, options: CreateTokenOptions = {}): Promise<CreatedToken> {
    const { expireTime, reason = '' } = options;
    const request = create(AccessCreateTokenRequestSchema, {
      namespace: this.#calls.namespace(options),
      service,
      reason,
      ...(expireTime === undefined ? {} : { expireTime: timestampFromDate(expireTime) }),
    });
    // If the response is lost, the token is lost too. A second attempt would leave it unused in the cluster.
    const how = { repeatable: 'once', began: null } as const;
    const response = await this.#calls.unary(Service.method.createToken, request, this.#calls.bounds(options), how);
    const { id, token } = response;
    return { header: headerOf(response.header), id, token, expireTime: timestampDate(response.expireTime!) };
  }

  /** Deletes a token by its id. Returns false if there is no such token. Calls and streams with this token end. */
  async deleteToken(id: string, options: ChangeIdentitiesOptions = {}): Promise<boolean> {
    const request = create(AccessDeleteTokenRequestSchema, { id, reason: options.reason ?? '' });
    return (await this.#calls.unary(Service.method.deleteToken, request, this.#calls.bounds(options), change)).deleted;
  }

  /** Lists the tokens of a service, or of all services of the namespace. The namespace `*` stands for all. */
  tokens(service = '', options: CallOptions = {}): Listing<ServiceToken, ServiceTokenPage> {
    return new Listing(() => async (pageToken) => {
      const request = create(AccessTokensRequestSchema, { namespace: this.#calls.namespace(options), service, pageToken });
      const response = await this.#calls.unary(Service.method.tokens, request, this.#calls.bounds(options), read);
      return {
        header: headerOf(response.header),
        items: response.tokens.map(serviceTokenOf),
        nextPageToken: response.nextPageToken,
      };
    });
  }

  /** Returns the issuers and the identities with a limit. */
  async issuers(options: CallOptions = {}): Promise<{
    readonly header: Header;
    readonly issuers: readonly IssuerDefinition[];
    readonly limits: readonly IdentityLimit[];
  }> {
    const request = create(AccessIssuersRequestSchema);
    const response = await this.#calls.unary(Service.method.issuers, request, this.#calls.bounds(options), read);
    return {
      header: headerOf(response.header),
      issuers: response.issuers.map(({ $typeName: _type, requiredClaims, publicClientSecret, ...issuer }) => ({
        ...issuer,
        ...(publicClientSecret !== '' && { publicClientSecret }),
        requiredClaims: requiredClaims.map(({ claim, values }) => ({ claim, values })),
      })),
      limits: response.limits.map(({ subject, blocked, issuedAfter }) => ({
        subject,
        blocked,
        issuedAfter: issuedAfter === undefined ? null : timestampDate(issuedAfter),
      })),
    };
  }

  /** Adds an issuer, or replaces the one with the same name. Returns whether this changed anything. */
  setIssuer(issuer: IssuerDefinition, options: ChangeIdentitiesOptions = {}): Promise<boolean> {
    const { audiences, algorithms, subjects, scopes, requiredClaims } = issuer;
    const value = {
      ...issuer,
      audiences: [...audiences],
      algorithms: [...algorithms],
      subjects: [...subjects],
      scopes: [...scopes],
      requiredClaims: requiredClaims.map(({ claim, values }) => ({ claim, values: [...values] })),
    };
    return this.#change({ case: 'setIssuer', value }, options);
  }

  /** Deletes an issuer. Its tokens are then refused. Returns false if there is no such issuer. */
  deleteIssuer(name: string, options: ChangeIdentitiesOptions = {}): Promise<boolean> {
    return this.#change({ case: 'deleteIssuer', value: name }, options);
  }

  /** Sets the limit of an identity, or removes it. Returns whether this changed anything. */
  limitIdentity({ subject, blocked, issuedAfter }: IdentityLimit, options: ChangeIdentitiesOptions = {}): Promise<boolean> {
    const value = { subject, blocked, ...(issuedAfter === null ? {} : { issuedAfter: timestampFromDate(issuedAfter) }) };
    return this.#change({ case: 'limitIdentity', value }, options);
  }

  /** Asks a member whether it accepts a token of an issuer, and why not. */
  async testToken(token: string, options: CallOptions = {}): Promise<TokenTest> {
    const request = create(AccessTestTokenRequestSchema, { token });
    const response = await this.#calls.unary(Service.method.testToken, request, this.#calls.bounds(options), read);
    const { principal, groups, expireTime, problem, claims } = response;
    return {
      header: headerOf(response.header),
      accepted: expireTime === undefined ? null : { principal, groups, expireTime: timestampDate(expireTime) },
      problem,
      claims: claims === '' ? null : (JSON.parse(claims) as Record<string, unknown>),
    };
  }

  /** Returns the issuers with which people can log in. Needs no identity. */
  async loginOptions(options: CallOptions = {}): Promise<readonly LoginOption[]> {
    const request = create(AccessLoginOptionsRequestSchema);
    const response = await this.#calls.unary(Service.method.loginOptions, request, this.#calls.bounds(options), read);
    return response.options.map(({ issuer, url, clientId, publicClientSecret, scopes, groupsClaim }) => ({
      issuer,
      url,
      clientId,
      publicClientSecret,
      scopes,
      groupsClaim,
    }));
  }

  /** The HTTP port of the called member. 0 if it has none. */
  async httpPort(options: CallOptions = {}): Promise<{
    readonly port: number;
    readonly isLoopback: boolean;
    /** Present if the port takes only requests from the proxy with this URL. */
    readonly proxyUrl?: string;
    /** The address of the console. Present if the cluster has one, and people of its own. */
    readonly peopleUrl?: string;
    /** Present if the cluster has people of its own. */
    readonly hasPeople?: true;
  }> {
    const request = create(AccessLoginOptionsRequestSchema);
    const response = await this.#calls.unary(Service.method.loginOptions, request, this.#calls.bounds(options), read);
    return {
      port: response.httpPort ?? 0,
      isLoopback: response.httpLoopback,
      ...(response.people && { hasPeople: true as const, ...(response.publicUrl && { peopleUrl: response.publicUrl }) }),
      ...(response.proxyUrl && { proxyUrl: response.proxyUrl }),
    };
  }

  /** Whether the called member refuses connections without a client certificate, so that a token alone is not enough. */
  async isCertificateRequired(options: CallOptions = {}): Promise<boolean> {
    const request = create(AccessLoginOptionsRequestSchema);
    return (await this.#calls.unary(Service.method.loginOptions, request, this.#calls.bounds(options), read)).certificateRequired;
  }

  async #change(edit: MessageInitShape<typeof AccessEditSchema>['edit'], options: ChangeIdentitiesOptions): Promise<boolean> {
    const request = create(AccessChangeRequestSchema, { edits: [{ edit: edit! }], reason: options.reason ?? '' });
    return (await this.#calls.unary(Service.method.change, request, this.#calls.bounds(options), change)).changed;
  }
}

export function serviceTokenOf(token: AccessToken): ServiceToken {
  const { id, namespace, service, createdBy, reason, expireTime, createTime, lastUseDay, blocked } = token;
  return {
    id,
    namespace,
    service,
    expireTime: timestampDate(expireTime!),
    createdBy,
    createTime: timestampDate(createTime!),
    reason,
    lastUseDay: lastUseDay === undefined ? null : timestampDate(lastUseDay),
    ...(blocked && { blocked }),
  };
}
