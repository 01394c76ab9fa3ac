import { brotliDecompressSync } from 'node:zlib';

const headBytes = 8;
const compressedKind = 4;

/** True for the first bytes of a snapshot or a backup. */
export function isStateCopy(start: Buffer): boolean {
  return /^envcli(SN|BK)$/.test(start.toString('latin1', 10, 18));
}

/** A snapshot or a backup, followed by the content of its compressed blocks, for a search. The file can be incomplete. */
export function withDecompressedRows(file: Buffer): Buffer {
  const parts = [file];
  for (let at = 0; at + headBytes < file.length;) {
    const start = at + headBytes;
    at = start + file.readUInt32BE(at);
    if (file[start] === compressedKind && at <= file.length)
      parts.push(brotliDecompressSync(file.subarray(start + 1 + headBytes, at)));
  }
  return Buffer.concat(parts);
}
