import { createHmac, hkdfSync, timingSafeEqual } from 'node:crypto';

import { readClusterIdentity } from '@env-cli/keyspace';

import type { Member } from '../../member/member.ts';

/** What a member claims when it forwards a call. */
export interface ForwardClaim {
  /** The member that forwards the call. */
  readonly memberId: number;
  /** The principal that made the call. */
  readonly principal: string;
  readonly groups: readonly string[];
  /** `/envcli.v1.Environments/Get`. */
  readonly path: string;
}

const keyBytes = 32;
/**
 * Separates this key from other keys that are derived from the key of the cluster. Members of different versions must agree on
 * it.
 */
const purpose = 'env-cli calls passed on between members, 1';

/** Timeout for reading the key of the cluster from the state, in milliseconds. */
const readTimeoutMs = 1_000;

/**
 * Proves that a member of this cluster forwarded a call. The proof is a MAC. Its key derives from the key in the first log entry,
 * which the API never returns.
 *
 * The MAC key differs from the key that hashes secrets, because a client that can read and write a secret obtains such hashes of
 * chosen strings. The proof does not prevent replay by an attacker who can read the network. Without TLS, this attacker can read
 * every value anyway (docs/decisions/0021-tls.md).
 */
export class ForwardProofs {
  readonly #member: Member;
  readonly #unsubscribe: () => void;
  #clusterKey: Uint8Array | null = null;
  #key: Uint8Array | null = null;
  #isReadingKey = false;

  constructor(member: Member) {
    this.#member = member;
    // A member can serve calls before it has the state that contains the key.
    this.#unsubscribe = member.onApplied(() => void this.#readKey());
    void this.#readKey();
  }

  /** Returns null until this member knows the key of the cluster. */
  prove(claim: ForwardClaim): Uint8Array | null {
    return this.#key === null ? null : macOf(this.#key, claim);
  }

  /** Returns whether a member created the proof, or null if this member does not know the key yet. */
  verify(claim: ForwardClaim, proof: Uint8Array): boolean | null {
    const own = this.prove(claim);
    return own === null ? null : own.length === proof.length && timingSafeEqual(own, proof);
  }

  /** Derives a key that all members share. Null until this member knows the key of the cluster. */
  keyFor(use: string): Uint8Array | null {
    return this.#clusterKey && new Uint8Array(hkdfSync('sha512', this.#clusterKey, new Uint8Array(), use, keyBytes));
  }

  close(): void {
    this.#unsubscribe();
  }

  async #readKey(): Promise<void> {
    if (this.#key !== null || this.#isReadingKey) return;
    this.#isReadingKey = true;
    try {
      const deadline = performance.now() + readTimeoutMs;
      const need = { freshness: { kind: 'any' }, appliedIndex: 0, deadline } as const;
      const clusterKey = await this.#member.read(need, (tables) => readClusterIdentity(tables)?.hashKey.slice() ?? null);
      if (clusterKey === null) return;
      this.#clusterKey = clusterKey;
      this.#key = this.keyFor(purpose);
      this.#unsubscribe();
    } catch {
      // The member is stopping or its state is not open yet. The next applied entry starts another attempt.
    } finally {
      this.#isReadingKey = false;
    }
  }
}

/** The MAC covers JSON because two different claims never have the same JSON string. */
function macOf(key: Uint8Array, { memberId, principal, groups, path }: ForwardClaim): Uint8Array {
  return createHmac('sha256', key)
    .update(JSON.stringify([memberId, principal, path, ...(groups.length === 0 ? [] : [groups])]))
    .digest();
}
