export {
  type AuditBatch,
  AuditChain,
  type AuditFileHeader,
  type ChainPosition,
  chainStart,
  headerLineOf,
  type TextHash,
} from './chain.ts';
export { auditedVariablesMax, type AuditEvent, type AuditOutcome, type CountedEvent } from './event.ts';
export { checkFile, type FileCheck, headerIn, lastBatchIn } from './file-check.ts';
export { type CheckedMember, FilesCheck, type NamedGap } from './files-check.ts';
export { MergedEvents, mergeMs } from './merged-events.ts';
export { otlpResourceOf, type OtlpSource } from './otlp-record.ts';
export { OtlpRequest } from './otlp-request.ts';
export { type AuditRecord, recordOf } from './record.ts';
