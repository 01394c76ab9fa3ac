import { Module } from '@nestjs/common';

import { LOG, type Log } from '../../base/observability/log.ts';
import { background } from '../../base/providers.ts';
import { every, type Service } from '../../base/services.ts';
import { AccessControl } from '../../calls/rights/access-control.ts';
import { SECRETS, type Secrets } from '../../calls/secrets/secrets.ts';
import { SpaceReserve } from '../../calls/writes/space-reserve.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { dueIntervalMs } from '../environments/due-worker.ts';
import { EnvironmentsModule } from '../environments/environments.module.ts';
import { ProtectionsController } from './protections.controller.ts';
import { RequestWorker } from './request-worker.ts';
import { RequestsController } from './requests.controller.ts';

/** Protections, change requests, and the end of temporary values. Apply enforces them. */
@Module({
  imports: [EnvironmentsModule],
  controllers: [ProtectionsController, RequestsController],
  providers: [background([MEMBER, SECRETS, AccessControl, SpaceReserve, LOG], requestService)],
})
export class ChangeRequestsModule {}

function requestService(
  member: Member,
  secrets: Secrets,
  access: AccessControl,
  reserve: SpaceReserve,
  log: Log,
): Service<() => void> {
  const worker = new RequestWorker({ member, secrets, access, reserve, log });
  return {
    start: () => every(dueIntervalMs, () => worker.run()),
    stop: (stopSearches) => {
      stopSearches();
      worker.stop();
    },
  };
}
