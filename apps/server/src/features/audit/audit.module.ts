import { Global, Module } from '@nestjs/common';

import { LOG } from '../../base/observability/log.ts';
import { OPTIONS } from '../../base/options/table.ts';
import { background, factory, service } from '../../base/providers.ts';
import { AUDIT } from '../../calls/audit/audit.ts';
import { MEMBER } from '../../member/member.ts';
import { Readiness } from '../../member/readiness.ts';
import { AuditLog } from './audit-log.ts';
import { auditAnchorService, auditExportService, auditService } from './audit-service.ts';
import { AuditController } from './audit.controller.ts';

/** The audit log, its anchors and its export. The module is global, because every call reports to it. */
@Global()
@Module({
  controllers: [AuditController],
  providers: [
    service(AuditLog, [MEMBER, OPTIONS, LOG], auditService),
    factory(AUDIT, [AuditLog, Readiness], (audit, readiness) => {
      readiness.consider(() => audit.obstacle);
      return audit;
    }),
    background([MEMBER, AuditLog], auditAnchorService),
    background([MEMBER, AuditLog, OPTIONS, LOG], auditExportService),
  ],
  exports: [AUDIT, AuditLog],
})
export class AuditModule {}
