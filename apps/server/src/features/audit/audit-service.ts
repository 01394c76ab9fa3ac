import { hexOf } from '@env-cli/support';

import type { Log } from '../../base/observability/log.ts';
import { StartRefused } from '../../base/options/exit-codes.ts';
import type { OptionValues } from '../../base/options/table.ts';
import { OtlpReceiver } from '../../base/otlp/otlp-receiver.ts';
import { receiverOptionsOf } from '../../base/otlp/receiver-options.ts';
import { signals } from '../../base/otlp/signals.ts';
import { every, type Service } from '../../base/services.ts';
import { softwareVersion } from '../../base/version.ts';
import type { Member } from '../../member/member.ts';
import { anchorIntervalMs, AuditAnchors } from './audit-anchors.ts';
import { auditFolderOf } from './audit-files.ts';
import { AuditLog } from './audit-log.ts';
import { EarlyDeletions } from './early-deletions.ts';
import { AuditExport } from './export/audit-export.ts';
import { ExportedPosition } from './export/exported-position.ts';

/** Writes the audit log of the member. It starts before the API and stops after it. */
export function auditService(member: Member, options: OptionValues, log: Log): Service<AuditLog> {
  const folder = auditFolderOf(options['server.data_dir']);
  return {
    start: () => {
      try {
        return new AuditLog({
          folder,
          clusterId: hexOf(member.identity.clusterId),
          memberId: member.identity.memberId,
          keepMs: options['audit.keep_time'],
          keepBytes: options['audit.keep_size'],
          required: options['audit.required'],
          log,
          nowMs: () => Date.now(),
          every,
        });
      } catch (error) {
        throw new StartRefused(
          'data',
          `the audit log in ${folder} cannot be opened: ${error instanceof Error ? error.message : String(error)}`,
        );
      }
    },
    stop: (audit) => audit.stop(),
    figures: (audit) => audit.figures(),
  };
}

/** Anchors the audit log in the cluster while the member runs, and raises the alarm about deleted records. */
export function auditAnchorService(
  member: Member,
  audit: AuditLog,
): Service<{ readonly anchors: AuditAnchors; readonly stop: () => void }> {
  return {
    start: () => {
      const anchors = new AuditAnchors(member, audit, () => performance.now());
      const deletions = new EarlyDeletions(member, audit);
      const run = (): void => {
        void anchors.anchor();
        void deletions.report();
      };
      return { anchors, stop: every(anchorIntervalMs, run) };
    },
    stop: ({ stop }) => stop(),
    figures: ({ anchors }) => anchors.figures(),
  };
}

/** Sends the audit log to the receiver that the options select. Null without one, and in a drill. */
export function auditExportService(
  member: Member,
  audit: AuditLog,
  options: OptionValues,
  log: Log,
): Service<AuditExport> | null {
  const receiverOptions = member.isDrill ? null : receiverOptionsOf(options, signals.logs);
  if (receiverOptions === null) return null;
  const { clusterId, memberId } = member.identity;
  return {
    start: () => {
      const receiver = new OtlpReceiver(receiverOptions);
      if (!receiver.isPrivate)
        log.warn(
          { receiver: receiver.address },
          'audit records and headers are sent without encryption. Set audit.otlp_endpoint to an https address',
        );
      return new AuditExport({
        source: { clusterId: hexOf(clusterId), memberId, version: softwareVersion },
        files: audit.files,
        position: new ExportedPosition(auditFolderOf(options['server.data_dir'])),
        receiver,
        log,
        nowMs: () => Date.now(),
        uptimeMs: () => performance.now(),
        random: () => Math.random(),
        every,
      });
    },
    stop: (running) => running.stop(),
    figures: (running) => running.figures(),
  };
}
