export { type BackupFacts, BackupReader, type BackupRefusalCode, BackupRefused, checkBackup } from './backup-reader.ts';
export {
  type BackupMark,
  blockBytesTarget,
  compressRows,
  frame,
  headerPayload,
  RowsPayload,
  type SnapshotHeader,
  type SnapshotRow,
  trailerPayload,
} from './block.ts';
export {
  describePosition,
  readPositionBytes,
  type ReadPosition,
  samePosition,
  type StorePosition,
  writePosition,
} from './position.ts';
export { keyBytesMax, valueBytesMax } from './row-limits.ts';
export { SnapshotDamaged, SnapshotReader } from './snapshot-reader.ts';
