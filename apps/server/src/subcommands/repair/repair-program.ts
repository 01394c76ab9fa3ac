import { UnsupportedVersion } from '@env-cli/environments';
import { LogFileError } from '@env-cli/log-file';
import { DataDirectoryRefused, StoreFailed } from '@env-cli/store-lmdb';

import { StartRefused } from '../../base/options/exit-codes.ts';
import { showAddress } from '../../base/options/kinds.ts';
import type { OptionValues } from '../../base/options/table.ts';
import { TlsProblem } from '../../base/tls/tls-files.ts';
import { tlsPathsOf } from '../../base/tls/tls-options.ts';
import { MemberRefused } from '../../member/member-refused.ts';
import type { ProgramOutput } from '../restore/job-result.ts';
import { forceConfirmation, type RepairResult, repairMember } from './repair-member.ts';
import { RepairRefused, RepairUnfinished } from './repair-refused.ts';
import { systemProblemOf } from './system-error.ts';

/** Width of the progress bar in characters. */
const barWidth = 30;

/** `env-cli-server repair`. Throws {@link StartRefused}, whose message says whether the member was changed. */
export async function runRepair(force: string | null, options: OptionValues, output: ProgramOutput): Promise<void> {
  if (force !== null && force !== forceConfirmation)
    throw new StartRefused('options', `flag --force accepts only the value '${forceConfirmation}'`);
  const memberId = options['server.member_id'];
  const dataDir = options['server.data_dir'];
  let percent = -1;
  const clear = (): void => {
    if (percent >= 0) output.write('\r\u001B[2K');
    percent = -1;
  };
  try {
    const done = await repairMember({
      dataDir,
      memberId,
      members: options['server.members'].map((member) => ({
        memberId: member.memberId,
        address: showAddress(member.peerAddress),
      })),
      apiAddress: showAddress(options['server.advertise'] ?? options['server.listen']),
      tls: tlsPathsOf(options),
      mapBytes: options['storage.map_size'],
      logSegmentBytes: options['storage.log_segment_size'],
      force: force !== null,
      report: (text) => {
        clear();
        output.write(`${text}\n`);
      },
      progress: (receivedBytes, sizeBytes, from) => {
        const now = Math.floor((receivedBytes / sizeBytes) * 100);
        if (output.isTTY !== true || now === percent) return;
        percent = now;
        const filled = Math.floor((receivedBytes / sizeBytes) * barWidth);
        output.write(
          `\r\u001B[2K${'█'.repeat(filled)}${'░'.repeat(barWidth - filled)} ${percent} %  of the state of member ${from}`,
        );
      },
    });
    output.write(`${outcomeOf(memberId, dataDir, done)}\n`);
  } catch (error) {
    clear();
    throw refusalOf(error, dataDir) ?? error;
  }
}

const stateUnchanged = 'The state was not changed';

/** Returns the message for operators; null for a bug of this program. */
export function refusalOf(error: unknown, dataDir: string): StartRefused | null {
  if (error instanceof TlsProblem) return new StartRefused('keys', error.message);
  const system = systemProblemOf(error);
  if (error instanceof RepairUnfinished)
    return new StartRefused('data', `${error.message}. ${system?.remedy ?? 'Check the disk'}, and repair again`);
  if (error instanceof UnsupportedVersion) return new StartRefused('data', `${dataDir}: ${error.message}. ${stateUnchanged}`);
  if (refusals.some((refusal) => error instanceof refusal))
    return new StartRefused('data', `${(error as Error).message.replace(/\.$/, '')}. ${stateUnchanged}`);
  if (error instanceof StoreFailed && (system === null || error.code !== 'io-error'))
    return new StartRefused('data', `${error.path}: ${reasons[error.code]}. ${stateUnchanged}`);
  if (system === null) return null;
  return new StartRefused('data', `${dataDir}: ${system.reason}. ${system.remedy}, and repair again. ${stateUnchanged}`);
}

/** The messages of these errors name the problem and the next step. */
const refusals = [RepairRefused, DataDirectoryRefused, MemberRefused, LogFileError] as const;

function outcomeOf(memberId: number, dataDir: string, { from, state, problem, logContinues }: RepairResult): string {
  const log = `The log ${logContinues ? 'continues' : 'was reset and starts again'} after this index`;
  const alarm =
    state.alarm === null
      ? ''
      : ` The alarm stays until you clear it: 'env-cli cluster alarms --clear ${state.alarm.kind}:${memberId}'.`;
  return (
    `member ${memberId} in ${dataDir} is repaired. It has the state of member ${from} up to log index ${state.index}, revision ${state.revision}. ` +
    `Problem of the old state: ${problem}. ${log}, with the same term and vote. Start the member as usual: it receives all later entries and is compared with the other members again.${alarm}`
  );
}

/** Problems of the disk and their remedies during a repair. The messages of `StoreFailed` are for running members. */
const reasons: Readonly<Record<StoreFailed['code'], string>> = {
  'disk-full': 'the disk is full. A repair needs space for two more copies of the state. Free some space, and repair again',
  'map-full': 'the state is larger than storage.map_size. Raise storage.map_size, and repair again',
  'no-memory': 'memory or address space is exhausted. Raise ulimit -v or lower storage.map_size, and repair again',
  'io-error': 'the disk failed. Check the disk and its file system, and repair again',
};
