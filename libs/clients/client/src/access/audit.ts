import { create } from '@bufbuild/protobuf';
import { timestampDate, timestampFromDate } from '@bufbuild/protobuf/wkt';
import {
  Access as Service,
  AccessAuditRequestSchema,
  AuditOutcome as WireOutcome,
  type AuditAnchor as WireAnchor,
  type AuditRecord as WireRecord,
} from '@env-cli/wire';

import type { Bounds } from '../calls/bounds.ts';
import type { Members } from '../connection/members.ts';
import { numberOf } from '../encoding/numbers.ts';

/** Selects audit records. All conditions must hold. */
export interface AuditFilter {
  /** Only records from this time on. */
  readonly since?: Date;
  /** Only records before this time. */
  readonly until?: Date;
  readonly principal?: string;
  /** A right, such as `reveal`. */
  readonly verb?: string;
  /** Defaults to all namespaces. */
  readonly namespace?: string;
  /** The name of an environment, or a prefix of names that ends in `/`. */
  readonly environment?: string;
  /** Only the reveals of `environment`. Needs the right `grant` for it in place of `audit`,. Defaults to false. */
  readonly readers?: boolean;
}

/** One event, or several equal events of a minute. A string is empty if the record has no such field. */
export interface AuditRecord {
  /** The time of the first event. */
  readonly time: Date;
  /** The time of the last event. */
  readonly until: Date;
  /** The member that served the call. 0 for a write in the history. */
  readonly memberId: number;
  /** The number of the record in the audit log of the member. 0 for a write in the history. */
  readonly sequence: number;
  readonly principal: string;
  /** How the caller proved its identity, such as `certificate`. */
  readonly proof: string;
  /** The address of the client, or `member N` if that member forwarded the call. */
  readonly address: string;
  /** Such as `Environments/Get`. */
  readonly method: string;
  /** The right that the event needs. */
  readonly verb: string;
  readonly namespace: string;
  readonly environments: readonly string[];
  /** The revealed secrets, if a `get` selected some. */
  readonly variables?: readonly string[];
  /** Another object, such as `mirror files` or `member 4`. */
  readonly object: string;
  /** The lowest revision of the environment in the events. */
  readonly firstRevision: number;
  /** The highest revision of the environment in the events. */
  readonly revision: number;
  readonly outcome: 'allowed' | 'refused' | 'failed';
  /** The reason of a refusal or a failure. */
  readonly reason: string;
  /** The id of the grant that allowed the event. */
  readonly grant: string;
  readonly count: number;
}

/** A part of the records. */
export interface AuditPage {
  readonly records: readonly AuditRecord[];
  /** The members whose records are missing, because they did not respond. Only in the last part. */
  readonly missingMembers: readonly number[];
  /** Other reasons why matching records can be missing, as sentences. Only in the last part. */
  readonly gaps: readonly string[];
  /** If no record matches: what you can have meant, as sentences. Only in the last part. */
  readonly hints: readonly string[];
  /** The names of the selected environments before a move, whose records need another search. Only in the last part. */
  readonly earlierNames: readonly { readonly environment: string; readonly earlier: string; readonly moveTime: Date }[];
}

/** Reads the matching records from one member, which asks the others. */
export async function* readAudit(members: Members, filter: AuditFilter, bounds: Bounds): AsyncGenerator<AuditPage, void, void> {
  const { since, until, ...conditions } = filter;
  const request = create(AccessAuditRequestSchema, {
    ...conditions,
    ...(since === undefined ? {} : { since: timestampFromDate(since) }),
    ...(until === undefined ? {} : { until: timestampFromDate(until) }),
  });
  const channel = await members.channel(bounds);
  for await (const message of channel.serverStream(Service.method.audit, request, bounds)) {
    const page: AuditPage = {
      records: message.records.map(recordOf),
      missingMembers: message.missingMemberIds.map(numberOf),
      gaps: message.gaps,
      hints: message.hints,
      earlierNames: message.earlierNames.map(({ environment, earlier, moveTime }) => ({
        environment,
        earlier,
        moveTime: timestampDate(moveTime!),
      })),
    };
    if (Object.values(page).some(({ length }: readonly unknown[]) => length > 0)) yield page;
  }
}

const outcomes: Readonly<Record<number, AuditRecord['outcome']>> = {
  [WireOutcome.ALLOWED]: 'allowed',
  [WireOutcome.REFUSED]: 'refused',
};

function recordOf(record: WireRecord): AuditRecord {
  const { principal, proof, address, method, verb, namespace, environments, object, reason, grant } = record;
  const time = record.time === undefined ? new Date(0) : timestampDate(record.time);
  return {
    time,
    until: record.until === undefined ? time : timestampDate(record.until),
    memberId: numberOf(record.memberId),
    sequence: numberOf(record.sequence),
    principal,
    proof,
    address,
    method,
    verb,
    namespace,
    environments,
    ...(record.variables.length > 0 && { variables: record.variables }),
    object,
    firstRevision: numberOf(record.firstRevision),
    revision: numberOf(record.revision),
    outcome: outcomes[record.outcome] ?? 'failed',
    reason,
    grant,
    count: numberOf(record.count),
  };
}

/** The state of a member's audit log at one time. */
export interface AuditAnchor {
  /** The number of the last record. */
  readonly sequence: number;
  /** The hash of all records up to this one, in hexadecimal digits. */
  readonly hash: string;
  readonly time: Date;
}

export function anchorOf({ sequence, hash, time }: WireAnchor): AuditAnchor {
  return {
    sequence: numberOf(sequence),
    hash: Buffer.from(hash).toString('hex'),
    time: time === undefined ? new Date(0) : timestampDate(time),
  };
}
