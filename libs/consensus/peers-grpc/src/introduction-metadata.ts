import { Metadata } from '@grpc/grpc-js';
import type { Introduction } from '@env-cli/replica';

/** The metadata keys of an introduction. Versions that do not know them ignore them. */
const addressKey = 'envcli-peer-address';
const proofKey = 'envcli-peer-proof-bin';

/** Maximum length of an accepted address. */
const addressBytesMax = 300;

/** Metadata with the introduction; empty if it is null. */
export function metadataOf(introduction: Introduction | null): Metadata {
  const metadata = new Metadata();
  if (introduction === null) return metadata;
  metadata.set(addressKey, introduction.address);
  metadata.set(proofKey, Buffer.from(introduction.proof));
  return metadata;
}

/** Reads the introduction from the metadata of a call. Returns null if it is missing or malformed. Does not verify the proof. */
export function introductionIn({ metadata }: { readonly metadata: Metadata }): Introduction | null {
  const [address] = metadata.get(addressKey);
  const [proof] = metadata.get(proofKey);
  if (typeof address !== 'string' || address.length > addressBytesMax || !/^[^\s]+:\d{1,5}$/.test(address)) return null;
  return proof instanceof Uint8Array ? { address, proof: new Uint8Array(proof) } : null;
}
