import { create, fromBinary } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type { AuditRecord } from '@env-cli/audit';
import { readAuditAnchors } from '@env-cli/environments';
import {
  type AccessAuditAnchorsRequest,
  AccessAuditAnchorsResponseSchema,
  type AccessAuditRequest,
  AccessAuditRequestSchema,
  AccessAuditResponseSchema,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { AUDIT, type Audit } from '../../calls/audit/audit.ts';
import { RecordFilter } from '../../calls/audit/record-filter.ts';
import { invalid } from '../../calls/errors/refusal.ts';
import { forwardedRead, LeaderCalls } from '../../calls/leader-calls.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { natural } from '../../calls/requests/integers.ts';
import { namespaceOf } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { messageOf, responseOf } from '../../calls/responses/response.ts';
import type { CallerRights } from '../../calls/rights/caller-rights.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { mergedRecords } from './merged-records.ts';
import { readHistory } from './read-history.ts';
import { readsAmong } from './readers.ts';
import { messageOfRecord, recordOfMessage } from './record-message.ts';

const memberIdMax = 0xffff_ffff;

/** The methods for the audit log of the gRPC service `envcli.v1.Access`. */
@Controller()
export class AuditController {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(LeaderCalls) private readonly leader: LeaderCalls,
    @Inject(AUDIT) private readonly auditLog: Audit,
  ) {}

  @GrpcMethod('envcli.v1.Access', 'Audit')
  async audit(request: AccessAuditRequest, context: CallContext): Promise<AsyncIterable<Encoded>> {
    const local = { freshness: { kind: 'any' }, appliedIndex: 0 } as const;
    if (request.readers && request.verb !== '') throw invalid('verb', 'must be empty in a search for readers');
    const { header, rights } = await this.reads.readLocal(context, local, (snapshot) => snapshot);
    return this.#messages(request, context, responseOf(AccessAuditResponseSchema, header, {}), rights);
  }

  @GrpcMethod('envcli.v1.Access', 'AuditAnchors')
  auditAnchors({ memberId }: AccessAuditAnchorsRequest, context: CallContext): Promise<Encoded> {
    const id = natural(memberId, 'member_id');
    if (id > memberIdMax) throw invalid('member_id', `must be at most ${memberIdMax}`);
    const freshness = { kind: this.member.view().leaderId === null ? 'any' : 'strong' } as const;
    return this.reads.readLocal(context, { freshness, appliedIndex: 0 }, ({ header, tables }) => {
      const anchors = readAuditAnchors(tables, id);
      return responseOf(AccessAuditAnchorsResponseSchema, header, {
        anchors: anchors.map(({ sequence, hash, timeMs }) => ({
          sequence: BigInt(sequence),
          hash,
          time: timestampFromMs(timeMs),
        })),
      });
    });
  }

  async *#messages(
    request: AccessAuditRequest,
    context: CallContext,
    first: Encoded,
    rights: CallerRights,
  ): AsyncGenerator<Encoded> {
    yield first;
    const { member, auditLog: audit } = this;
    const filter = new RecordFilter(request.readers ? { ...request, namespace: namespaceOf(request), verb: 'reveal' } : request);
    const sources: AsyncIterable<readonly AuditRecord[]>[] = [audit.records(filter)];
    const missing: bigint[] = [];
    if (!request.onlyMember) {
      if (!request.readers) sources.push(readHistory(member, filter));
      const { members, memberId } = member.view();
      for (const other of members) {
        if (other.memberId === memberId) continue;
        if (other.apiAddress === null) missing.push(BigInt(other.memberId));
        else sources.push(this.#recordsOf(other.memberId, other.apiAddress, request, context, missing));
      }
    }
    for await (const records of mergedRecords(sources)) {
      const shown = request.readers ? readsAmong(records, request.environment, rights) : records;
      if (shown.length > 0) yield messageOf(AccessAuditResponseSchema, { records: shown.map(messageOfRecord) });
    }
    if (missing.length > 0) yield messageOf(AccessAuditResponseSchema, { missingMemberIds: missing });
  }

  /** The records of another member. If it does not respond, adds its id to `missing`. */
  async *#recordsOf(
    memberId: number,
    address: string,
    request: AccessAuditRequest,
    context: CallContext,
    missing: bigint[],
  ): AsyncGenerator<readonly AuditRecord[]> {
    const own = create(AccessAuditRequestSchema, { ...request, onlyMember: true });
    const call = forwardedRead('/envcli.v1.Access/Audit', AccessAuditRequestSchema, own);
    try {
      for await (const bytes of this.leader.streamFromMember(address, call, context)) {
        const { records } = fromBinary(AccessAuditResponseSchema, bytes);
        if (records.length > 0) yield records.map(recordOfMessage);
      }
    } catch {
      // The member is away, or it runs a version without this method.
      missing.push(BigInt(memberId));
    }
  }
}
