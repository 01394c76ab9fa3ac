import { hash } from 'node:crypto';
import { join } from 'node:path';

import { type Identity, isTokenDeleted, type Login, obstacleOfCredential, readCredential, readToken } from '@env-cli/access';
import {
  FailureLimit,
  failuresPerSecondMax,
  isSecretOf,
  isServiceToken,
  parseServiceToken,
  type ServiceToken,
  type TokenVerdict,
  TokenVerifier,
} from '@env-cli/identity';
import type { ReadTables } from '@env-cli/keyspace';

import type { Member } from '../../member/member.ts';
import { Refused } from '../errors/refusal.ts';
import type { AccessControl } from './access-control.ts';
import { settingsOf } from './issuer-messages.ts';
import { TokenUses } from './token-uses.ts';

/** What an access token proves. */
export interface TokenProof {
  /** Names the token in the audit log, without its secret. */
  readonly id: string;
  readonly identity: Identity;
  /** When the token was issued and when it ends, in milliseconds since 1970. */
  readonly issuedAtMs: number;
  readonly endMs: number;
}

interface KnownToken extends TokenProof {
  readonly tokenId: string;
}

const [loginProofPrefix, tokenProofPrefix] = ['login ', 'token '];

/** The id of the token with which a service calls. Empty for any other proof. */
export function serviceTokenIdOf({ principal, proof }: { readonly principal: string; readonly proof: string }): string {
  // The proof of an issuer has the same prefix.
  return principal.startsWith('service:') && proof.startsWith(tokenProofPrefix) ? proof.slice(tokenProofPrefix.length) : '';
}

/** The id of the login with which a person calls. Empty for any other proof. */
export function loginIdOf({ proof }: { readonly proof: string }): string {
  return proof.startsWith(loginProofPrefix) ? proof.slice(loginProofPrefix.length) : '';
}

const tooBusy = { code: 'too-busy', problem: 'too many access tokens are being verified' } as const;
/** Time limit for reading a token from the state in milliseconds. */
const readTimeoutMs = 2_000;

export interface TokenProofsOptions {
  /** The directory for the keys of issuers. */
  readonly dataDir: string;
  readonly log: (message: string) => void;
  /** Whether the logins of the cluster's own people count. */
  readonly acceptsPeople: boolean;
}

/** Verifies the access tokens of services, people and workloads. No token reaches a log, an error or the state. */
export class TokenProofs {
  /** When service tokens were last used. */
  readonly uses: TokenUses;
  readonly #member: Member;
  readonly #access: AccessControl;
  readonly #acceptsPeople: boolean;
  readonly #verifier: TokenVerifier;
  /** By {@link digestOf}. Only stored tokens are kept, so the limits of the state limit their number. Forgetting one would end its streams. */
  readonly #services = new Map<string, KnownToken>();
  readonly #failures = new FailureLimit(failuresPerSecondMax);
  readonly #unsubscribe: () => void;
  #generation = 0;

  constructor(member: Member, access: AccessControl, { dataDir, log, acceptsPeople }: TokenProofsOptions) {
    this.#acceptsPeople = acceptsPeople;
    this.uses = new TokenUses(member);
    this.#member = member;
    this.#access = access;
    this.#verifier = new TokenVerifier({ folder: join(dataDir, 'issuer-keys'), log });
    this.#unsubscribe = access.onChanged((tables) => this.#follow(tables));
  }

  /** Changes with the access rules, which can end the proof of a service token. */
  get generation(): number {
    return this.#generation;
  }

  get issuers(): Pick<TokenVerifier, 'issuerStates' | 'checkIssuers'> {
    return this.#verifier;
  }

  /** The figures for /metrics. */
  figures(): Record<string, number> {
    const ages = [...this.#verifier.keyAges()];
    return Object.fromEntries(ages.map(([name, seconds]) => [`issuer_keys_age_seconds{issuer="${name}"}`, seconds]));
  }

  /** Returns what a token proves, if this member has accepted it before and still does. */
  known(token: string): TokenProof | null {
    if (isServiceToken(token)) {
      const proof = this.#services.get(digestOf(token));
      if (proof === undefined || this.#accepted(proof) === null) return null;
      this.uses.add(proof.tokenId);
      return proof;
    }
    const identity = this.#verifier.known(token);
    return identity === null ? null : this.#accepted(proofOf(identity));
  }

  /** Verifies a token. Rejects with `Refused`. `address` is the address of the client, without the port. */
  async prove(token: string, address: string): Promise<TokenProof> {
    const proof = isServiceToken(token)
      ? await this.#readService(token, address)
      : proofIn(await this.#verifier.verify(token, address), this.#access.rules.hasKeptIssuers);
    // Clients keep their values after an expiry, so a block comes first.
    if (!this.#access.rules.acceptsProof(proof.identity.principal, proof.issuedAtMs))
      throw new Refused({ code: 'token-rejected' });
    if (Date.now() >= proof.endMs) throw new Refused({ code: 'token-expired' });
    return proof;
  }

  /** Verifies a token of an issuer for an administrator, who gets the reason of a refusal. */
  test(token: string): Promise<TokenVerdict> {
    return this.#verifier.verify(token, 'test');
  }

  async close(): Promise<void> {
    this.#unsubscribe();
    this.#verifier.stop();
    await this.uses.stop();
  }

  /** Applies the limits that administrators set for identities. */
  #accepted(proof: TokenProof): TokenProof | null {
    const { identity, issuedAtMs, endMs } = proof;
    return Date.now() < endMs && this.#access.rules.acceptsProof(identity.principal, issuedAtMs) ? proof : null;
  }

  /**
   * Looks for the credential of a caller without an identity. `find` returns a string if the state lacks it. The newest state then
   * decides, because this member can lag behind the one that created the credential. Rejects with `Refused` after many such reads.
   */
  async lookUp<T extends object | string>(address: string, find: (tables: ReadTables) => T): Promise<T> {
    const read = (kind: 'any' | 'strong'): Promise<T> =>
      this.#member.read({ freshness: { kind }, appliedIndex: 0, deadline: performance.now() + readTimeoutMs }, find);
    const local = await read('any');
    if (typeof local !== 'string') return local;
    // A program that repeats a deleted token must not lock out the valid ones at its address.
    if (this.#failures.isReached(address, Date.now())) throw new Refused(tooBusy);
    const newest = await read('strong');
    if (typeof newest === 'string') this.#failures.count(address, Date.now());
    return newest;
  }

  async #readService(token: string, address: string): Promise<TokenProof> {
    const parsed = parseServiceToken(token);
    if (parsed === null) throw new Refused({ code: 'token-rejected' });
    const known = await this.lookUp(address, (tables) => this.#remember(token, parsed, tables));
    if (typeof known === 'string') throw new Refused({ code: 'token-rejected', known });
    return known;
  }

  /** Runs while the state is read, so that `#follow` sees the token if a later state does not contain it. */
  #remember(token: string, parsed: ServiceToken, tables: ReadTables): TokenProof | 'nothing' | 'deletion' {
    const stored = this.#storedIn(tables, parsed.id);
    if (stored === null || !isSecretOf(parsed, stored.secretHash))
      return isTokenDeleted(tables, parsed.id) || readCredential(tables, parsed.id) !== null ? 'deletion' : 'nothing';
    this.#access.creators.find(tables, stored.known.identity.principal);
    this.#services.set(digestOf(token), stored.known);
    return stored.known;
  }

  /** The token of a service, or the login of a person. It can have expired. */
  #storedIn(tables: ReadTables, id: string): { readonly known: KnownToken; readonly secretHash: Uint8Array } | null {
    const storedAs = (
      prefix: string,
      principal: string,
      { madeAtMs, untilMs, secretHash }: Pick<Login, 'madeAtMs' | 'untilMs' | 'secretHash'>,
    ) => ({
      known: { id: `${prefix}${id}`, tokenId: id, identity: { principal, groups: [] }, issuedAtMs: madeAtMs, endMs: untilMs },
      secretHash,
    });
    const token = readToken(tables, id);
    if (token !== null) return storedAs(tokenProofPrefix, `service:${token.service}`, token);
    const { person, credential } = (this.#acceptsPeople && readCredential(tables, id)) || {};
    if (credential?.kind !== 'login') return null;
    const obstacle = obstacleOfCredential(person!, credential, { nowMs: Date.now(), epoch: this.#member.identity.epoch });
    return obstacle === null || obstacle === 'expired' ? storedAs(loginProofPrefix, person!.name, credential) : null;
  }

  /** Uses the issuers of newer rules, and forgets deleted tokens. */
  #follow(tables: ReadTables): void {
    this.#generation++;
    // This is not ideal, because each change of the rules reads all remembered tokens on the API thread.
    for (const [digest, { tokenId, endMs }] of this.#services) {
      const known = this.#storedIn(tables, tokenId)?.known;
      if (known === undefined) this.#services.delete(digest);
      // The removal of its creator can shorten a token.
      else if (known.endMs !== endMs) this.#services.set(digest, known);
    }
    void this.#verifier.configure(this.#access.rules.issuers.map(settingsOf));
  }
}

/** Finds a known token without parsing it. The time of a search for the hash reveals nothing about the tokens. */
function digestOf(token: string): string {
  return hash('sha256', token, 'binary');
}

/** `hasKeptIssuers`: no administrator has ended a token of an issuer, so a restore can have lost the issuer. */
function proofIn(verdict: TokenVerdict, hasKeptIssuers: boolean): TokenProof {
  switch (verdict.kind) {
    case 'accepted':
      return proofOf(verdict.identity);
    case 'expired':
      throw new Refused({ code: 'token-expired' });
    case 'keys-away':
      throw new Refused({ code: 'issuer-keys-away', issuer: verdict.issuer });
    case 'busy':
      throw new Refused(tooBusy);
    case 'rejected':
      throw new Refused({ code: 'token-rejected', ...(hasKeptIssuers && { known: 'nothing' }) });
    default:
      throw verdict satisfies never;
  }
}

function proofOf(token: Extract<TokenVerdict, { kind: 'accepted' }>['identity']): TokenProof {
  const { principal, groups, issuedAtMs, endMs } = token;
  return { id: `token of ${principal.slice(0, principal.indexOf(':'))}`, identity: { principal, groups }, issuedAtMs, endMs };
}
