import type { DiskClaims } from '@env-cli/replica';
import type { ByteReader, ByteWriter } from '@env-cli/support';

export function writeDiskClaims(writer: ByteWriter, { term, votedFor, entryTerm, entryIndex }: DiskClaims): ByteWriter {
  return writer.u64(term).u32(votedFor).u64(entryTerm).u64(entryIndex);
}

export function readDiskClaims(reader: ByteReader): DiskClaims {
  return { term: reader.u64(), votedFor: reader.u32(), entryTerm: reader.u64(), entryIndex: reader.u64() };
}
