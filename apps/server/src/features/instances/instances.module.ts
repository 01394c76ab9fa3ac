import { Module } from '@nestjs/common';

import { OPTIONS } from '../../base/options/table.ts';
import { background, factory } from '../../base/providers.ts';
import { every } from '../../base/services.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { MEMBER } from '../../member/member.ts';
import { IS_FIRST_START } from '../../member/start-member.ts';
import { EnvironmentsModule } from '../environments/environments.module.ts';
import { Dispatcher } from '../environments/watch/dispatcher.ts';
import { SLOT_LOGS } from '../environments/watch/spanning/slot-logs.ts';
import { InstancesController } from './instances.controller.ts';
import { MemberReporter } from './member-report.ts';

const sweepIntervalMs = 5_000;

/** Lists the programs that read or watch an environment. */
@Module({
  imports: [EnvironmentsModule],
  controllers: [InstancesController],
  providers: [
    factory(
      MemberReporter,
      [MEMBER, Reads, Dispatcher, SLOT_LOGS, OPTIONS, IS_FIRST_START],
      (member, { memory }, dispatcher, logs, options, isFirstStart) =>
        new MemberReporter({
          member,
          memory,
          watches: () => [...dispatcher.watches, ...(logs?.watches ?? [])],
          reconnectMs: options['server.reconnect_time'],
          isFirstStart,
        }),
    ),
    background([Reads, MemberReporter], ({ memory }, reporter) => ({
      start: () =>
        every(sweepIntervalMs, () => {
          memory.sweep();
          reporter.checkMembers();
        }),
      stop: (stopSweeps: () => void) => stopSweeps(),
    })),
  ],
})
export class InstancesModule {}
