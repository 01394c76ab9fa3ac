import { Global, Module } from '@nestjs/common';

import { LOG } from '../../../base/observability/log.ts';
import { OPTIONS } from '../../../base/options/table.ts';
import { factory, service } from '../../../base/providers.ts';
import { stateBytes } from '../../../base/storage.ts';
import { MEMBER } from '../../../member/member.ts';
import { DELIVERY_GATE } from '../../mirrors/delivery/delivery-gate.ts';
import { BackupSchedules, schedulesOptionsOf } from './backup-schedules.ts';

/** Scheduled backups. Global, because the mirrors wait for their comparison with the state. */
@Global()
@Module({
  providers: [
    service(BackupSchedules, [MEMBER, OPTIONS, LOG], (member, options, log) => ({
      start: () =>
        new BackupSchedules(
          member,
          schedulesOptionsOf(member, options, () => stateBytes(options['server.data_dir']), log),
        ),
      stop: (schedules) => schedules.stop(),
      figures: (schedules) => schedules.figures(),
    })),
    factory(DELIVERY_GATE, [BackupSchedules], (schedules) => schedules),
  ],
  exports: [BackupSchedules, DELIVERY_GATE],
})
export class BackupModule {}
