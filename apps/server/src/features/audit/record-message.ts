import { timestampFromMs, timestampMs } from '@bufbuild/protobuf/wkt';
import type { MessageInitShape } from '@bufbuild/protobuf';
import type { AuditOutcome, AuditRecord } from '@env-cli/audit';
import { type AuditRecord as RecordMessage, type AuditRecordSchema, AuditOutcome as Outcome } from '@env-cli/wire';

const outcomeNumbers: Readonly<Record<AuditOutcome, Outcome>> = {
  allowed: Outcome.ALLOWED,
  refused: Outcome.REFUSED,
  failed: Outcome.FAILED,
};

export function messageOfRecord(record: AuditRecord): MessageInitShape<typeof AuditRecordSchema> {
  const { timeMs, untilMs, member, sequence, revision, firstRevision, count, outcome, environments, ...texts } = record;
  return {
    ...texts,
    time: timestampFromMs(timeMs),
    until: timestampFromMs(untilMs),
    memberId: BigInt(member),
    sequence: BigInt(sequence),
    environments: [...environments],
    variables: [...(record.variables ?? [])],
    firstRevision: BigInt(firstRevision),
    revision: BigInt(revision),
    count: BigInt(count),
    outcome: outcomeNumbers[outcome],
  };
}

export function recordOfMessage(message: RecordMessage): AuditRecord {
  const { time, until, memberId, sequence, revision, firstRevision, count, outcome, ...fields } = message;
  const { principal, proof, address, method, verb, namespace, environments, object, reason, grant } = fields;
  const timeMs = time === undefined ? 0 : timestampMs(time);
  return {
    principal,
    proof,
    address,
    method,
    verb,
    namespace,
    environments,
    ...(message.variables.length > 0 && { variables: message.variables }),
    object,
    reason,
    grant,
    timeMs,
    untilMs: until === undefined ? timeMs : timestampMs(until),
    member: Number(memberId),
    sequence: Number(sequence),
    revision: Number(revision),
    firstRevision: Number(firstRevision),
    count: Number(count),
    outcome: outcome === Outcome.ALLOWED ? 'allowed' : outcome === Outcome.REFUSED ? 'refused' : 'failed',
  };
}
