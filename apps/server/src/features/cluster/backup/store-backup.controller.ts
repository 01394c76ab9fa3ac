import { type ClusterStoreBackupRequest, ClusterStoreBackupRequestSchema, ClusterStoreBackupResponseSchema } from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import type { CallContext } from '../../../calls/admission/call-context.ts';
import { Refused } from '../../../calls/errors/refusal.ts';
import { forwardedRead, LeaderCalls } from '../../../calls/leader-calls.ts';
import { Reads } from '../../../calls/reads/reads.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { responseOf } from '../../../calls/responses/response.ts';
import { MEMBER, type Member, MemberUnavailable } from '../../../member/member.ts';
import { confirmedRead } from '../confirmed-read.ts';
import { BackupSchedules } from './backup-schedules.ts';

const service = 'envcli.v1.Cluster';

/** `Cluster.StoreBackup`. The leader executes it. */
@Controller()
export class StoreBackupController {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(LeaderCalls) private readonly leader: LeaderCalls,
    @Inject(BackupSchedules) private readonly schedules: BackupSchedules,
  ) {}

  @GrpcMethod(service, 'StoreBackup')
  async storeBackup(request: ClusterStoreBackupRequest, context: CallContext): Promise<Encoded> {
    // The copy that follows is at least as fresh as this read.
    const header = await confirmedRead(this.reads, context, (snapshot) => snapshot.header);
    const leader = this.leader.addressFor(context);
    // A repetition is as harmless as that of a read.
    const call = forwardedRead(`/${service}/StoreBackup`, ClusterStoreBackupRequestSchema, request);
    if (leader !== null) return this.leader.forward(leader, call, context);
    const { memberId, leaderId } = this.member.view();
    const outcomes = leaderId === memberId ? await this.schedules.takeNow(request.overrule) : null;
    if (outcomes === null)
      throw new MemberUnavailable('no-leader', 'the leader changed during the request for a backup. Try again.');
    if (outcomes.length === 0) throw new Refused({ code: 'no-backup-destination', memberId, isDrill: this.member.isDrill });
    const backups = outcomes.map((outcome) => {
      if ('problem' in outcome) return outcome;
      const { destination, location, revision, bytes } = outcome;
      return { destination, location, revision: BigInt(revision), sizeBytes: BigInt(bytes) };
    });
    return responseOf(ClusterStoreBackupResponseSchema, header, { backups });
  }
}
