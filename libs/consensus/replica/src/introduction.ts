import { ByteWriter, hmacSha256 } from '@env-cli/support';

import type { Hello } from './hello.ts';

/**
 * An addition to the hello for receivers that were offline when this member was added. It contains the address of this member and
 * a proof that the cluster added it.
 */
export interface Introduction {
  /** The peer address, as host:port. */
  readonly address: string;
  /** 32 bytes; see {@link introductionOf}. */
  readonly proof: Uint8Array;
}

type Introduced = Pick<Hello, 'memberId' | 'diskId' | 'toMemberId' | 'startNonce'>;

/**
 * Creates the introduction of a member. The proof is an HMAC-SHA256 over the identities of sender and receiver. Its key is the
 * cluster's first entry (`firstEntry`), which contains 32 random bytes, or in a restored cluster the digest of the backup. Only
 * members that the replicated state names receive that entry. Without TLS, an attacker that poses as such a member receives it
 * too.
 */
export function introductionOf(firstEntry: Uint8Array, hello: Introduced, address: string): Introduction {
  return { address, proof: proofOf(firstEntry, hello, address) };
}

/** Checks that the sender knows the cluster's first entry, which proves that the cluster added it. */
export function isProven(firstEntry: Uint8Array, hello: Introduced, { address, proof }: Introduction): boolean {
  const expected = proofOf(firstEntry, hello, address);
  if (proof.length !== expected.length) return false;
  // Compare in constant time, so that the duration does not reveal how many bytes are correct.
  return expected.reduce((differs, byte, at) => differs | (byte ^ proof[at]!), 0) === 0;
}

function proofOf(firstEntry: Uint8Array, { memberId, diskId, toMemberId, startNonce }: Introduced, address: string): Uint8Array {
  const signedBytes = new ByteWriter()
    .text('env-cli introduction')
    .u32(memberId)
    .raw(diskId)
    .u32(toMemberId)
    .u32(startNonce)
    .text(address);
  return hmacSha256(firstEntry, signedBytes.take());
}
