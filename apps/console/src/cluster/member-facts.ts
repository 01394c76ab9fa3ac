import { durationMs, type Timestamp, timestampDate } from '@bufbuild/protobuf/wkt';
import type { DoctorFacts, MemberStatus } from '@env-cli/doctor';
import type { SilenceCause } from '@env-cli/support';
import { AlarmKind, type ClusterStatusResponse, LossScope, MemberRole, SilenceReason } from '@env-cli/wire/messages';

import { enumName } from '../base/wording.ts';

const silenceCauses: Readonly<Record<number, SilenceCause>> = { [SilenceReason.NO_API]: 'no-api', [SilenceReason.LATE]: 'late' };

/** A status, with the time of its call. */
export interface TimedStatus {
  readonly status: ClusterStatusResponse;
  readonly sentMs: number;
  readonly receivedMs: number;
}

export const wordOf = (values: Readonly<Record<string, number>>, value: number): string =>
  enumName(values, value).replaceAll(' ', '-');

type Numeric<Message> = { [Key in keyof Message]: Message[Key] extends bigint ? number : Message[Key] };

/** The checks compute with numbers, as the SDK returns them. */
export function numeric<Message extends object>(message: Message): Numeric<Message> {
  const entries = Object.entries(message).map(([key, value]) => [key, typeof value === 'bigint' ? Number(value) : value]);
  return Object.fromEntries(entries) as Numeric<Message>;
}

const dateOf = (time: Timestamp | undefined): Date | null => (time ? timestampDate(time) : null);

function statusOf(status: ClusterStatusResponse): MemberStatus {
  const { role, survival, alarms, health } = status;
  return {
    ...numeric(status),
    role: wordOf(MemberRole, role),
    survival: survival.map(({ scope, survives }) => ({ scope: wordOf(LossScope, scope), survives })),
    alarms: alarms.map(({ kind, description, nextStep }) => ({
      kind: wordOf(AlarmKind, kind),
      description: nextStep.includes(' --') ? description : `${description} ${nextStep}`,
    })),
    health: health && {
      ...health,
      time: timestampDate(health.time!),
      details: health.details && {
        ...health.details,
        clientCertificates: health.details.clientCertificates.map((each) => ({
          ...each,
          endTime: timestampDate(each.endTime!),
          lastUseTime: timestampDate(each.lastUseTime!),
        })),
        clientsSinceTime: dateOf(health.details.clientsSinceTime),
        issuers: health.details.issuers.map((each) => ({ ...each, keysEndTime: dateOf(each.keysEndTime) })),
      },
      disk: health.diskBytes === 0n ? null : { freeBytes: Number(health.diskFreeBytes), totalBytes: Number(health.diskBytes) },
      certificates: health.certificates.map(({ endTime }) => ({ endTime: timestampDate(endTime!) })),
      backups: health.backups.map(({ destination, interval, newestTime, newestRevision, hiddenCount }) => ({
        destination,
        intervalMs: durationMs(interval!),
        newestTime: dateOf(newestTime),
        newestRevision: newestRevision === undefined ? undefined : Number(newestRevision),
        hiddenCount,
      })),
    },
  };
}

export function memberFactsOf({ status: { members }, ...times }: TimedStatus): DoctorFacts['members'] {
  const reports = members.map(({ member, status, error, silence }) => ({
    member: { ...numeric(member!), role: wordOf(MemberRole, member!.role) },
    status: status ? statusOf(status) : null,
    error,
    ...(silence !== SilenceReason.UNSPECIFIED && { silence: silenceCauses[silence] ?? 'other' }),
  }));
  return { value: { reports, ...times } };
}
