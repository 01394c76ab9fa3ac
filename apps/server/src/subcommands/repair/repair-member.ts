import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { LogFile } from '@env-cli/log-file';
import type { Term } from '@env-cli/raft';
import type { LogContents, DiskClaims } from '@env-cli/replica';
import {
  checkpointedPosition,
  DataDirectory,
  DataDirectoryRefused,
  type BootstrappedIdentity,
  installSnapshot,
  readRepaired,
} from '@env-cli/store-lmdb';

import type { TlsPaths } from '../../base/tls/tls-files.ts';
import { alarmMessage } from '../../features/cluster/integrity/alarm-messages.ts';
import { storePositionOf } from '../../member/snapshots/store-position.ts';
import type { FetchedState, MemberAddress } from './fetched-state.ts';
import { installRepaired } from './install-repaired.ts';
import { findStateProblem } from './own-state.ts';
import { type Fetched, RepairPeers } from './repair-peers.ts';
import { RepairRefused } from './repair-refused.ts';

export interface RepairOptions {
  /** The data directory of the stopped member. */
  readonly dataDir: string;
  readonly memberId: number;
  /** The configured addresses of other members. For all others, the addresses in the first entry are used. */
  readonly members: readonly MemberAddress[];
  readonly apiAddress: string;
  /** Null: connections between members are neither encrypted nor authenticated. */
  readonly tls: TlsPaths | null;
  readonly mapBytes?: number;
  readonly logSegmentBytes?: number;
  /** Whether to replace a state without a known problem. */
  readonly force: boolean;
  /** Called with sentences for operators. */
  readonly report: (text: string) => void;
  readonly progress: (receivedBytes: number, sizeBytes: number, from: number) => void;
}

export interface RepairResult {
  readonly from: number;
  readonly state: FetchedState;
  /** The problem of the old state, as a phrase for operators. */
  readonly problem: string;
  /** Whether the log continues after the new state. Otherwise it starts again there, with the same term and vote. */
  readonly logContinues: boolean;
}

const lostVotesRemedy = (memberId: number): string =>
  `The votes of member ${memberId} are lost with its log, so it must not return with the same id. Start a new member with an empty directory, and replace the lost one with it ` +
  `('env-cli member replace ${memberId} NEW-ID PEER-ADDRESS'; docs/operate/operating.md, "Members")`;

/**
 * Replaces a wrong or lost state by the state of another member (docs/decisions/0011-state-hashes-and-repair.md). The log, with term and vote, is
 * kept.
 *
 * After a crash in any step, the member has either the old or the new state:
 *
 * 1. The state of another member is fetched and checked in a temporary file. 2. If its term is newer than the term of the log,
 * the log stores it. 3. The new state is built in its own directory. One rename installs it. 4. The repair is recorded, so that
 * earlier alarms do not count for the new state.
 *
 * Throws {@link RepairRefused}, {@link RepairUnfinished}, `DataDirectoryRefused`, `MemberRefused`, `LogFileError`, `StoreFailed`,
 * `UnsupportedVersion` and errors of the operating system.
 */
export async function repairMember(options: RepairOptions): Promise<RepairResult> {
  const { dataDir, memberId } = options;
  if (!existsSync(dataDir))
    throw new RepairRefused(
      `${dataDir}: the directory does not exist. Name the data directory of the member. If it is lost: ${lostVotesRemedy(memberId)}`,
    );
  const directory = openDirectory(dataDir, memberId);
  try {
    const { identity } = directory;
    if (identity?.clusterId == null)
      throw new RepairRefused(`${dataDir}: its cluster was never bootstrapped, so there is nothing to repair. Start the member`);
    directory.expect({ memberId });
    return await repair(directory.path, { ...identity, clusterId: identity.clusterId }, options);
  } finally {
    directory.close();
  }
}

function openDirectory(dataDir: string, memberId: number): DataDirectory {
  try {
    return DataDirectory.open(dataDir, { bootstrapped: true, stateRequired: false, reserveBytes: 0 });
  } catch (error) {
    if (!(error instanceof DataDirectoryRefused) || error.code !== 'directory-wiped') throw error;
    throw new RepairRefused(`${dataDir}: it is empty, so there is nothing to repair. ${lostVotesRemedy(memberId)}`);
  }
}

async function repair(dataDir: string, identity: BootstrappedIdentity, options: RepairOptions): Promise<RepairResult> {
  const { clusterId, memberId, diskId } = identity;
  const failure = Promise.withResolvers<never>();
  // Avoids an unhandled rejection if the disk fails while no step waits for it.
  failure.promise.catch(() => undefined);
  const log = await LogFile.open({
    directory: join(dataDir, 'log'),
    identity: { clusterId, memberId, diskId },
    onFailure: failure.reject,
    createIfEmpty: false,
    options: options.logSegmentBytes === undefined ? {} : { segmentBytes: options.logSegmentBytes },
  });
  const owner = { clusterId, memberId };
  const build = {
    owner,
    readPosition: storePositionOf,
    ...(options.mapBytes === undefined ? {} : { mapBytes: options.mapBytes }),
  };
  let others: RepairPeers | null = null;
  let fetched: Fetched | null = null;
  try {
    const { hardState, previous } = log.contents;
    const checkpointed = checkpointedPosition(dataDir, owner);
    if (checkpointed !== null && checkpointed.appliedTerm > hardState.term) {
      const what = `the state has term ${checkpointed.appliedTerm}, but the log only has term ${hardState.term}: the log is outdated`;
      throw new RepairRefused(`${dataDir}: ${what}. ${lostVotesRemedy(memberId)}`);
    }
    // A state with a lower index may not contain the alarm or recent changes of this member.
    const indexMin = Math.max(previous.index, checkpointed?.appliedIndex ?? 0);
    others = new RepairPeers({ ...options, dataDir, identity, found: diskClaimsOf(log.contents) });
    fetched = await others.fetch(indexMin, readRepaired(dataDir));
    const { state, from, path } = fetched;
    const problem = state.alarm === null ? await findStateProblem(dataDir, previous.index, build) : alarmMessage(state.alarm);
    if (problem === null && !options.force) {
      const advice = `Start it. To replace the state anyway, use --force '${forceConfirmation}'`;
      throw new RepairRefused(
        `${dataDir}: the state of member ${memberId} has no known problem: there is no alarm about it, and its rows match their hashes. ${advice}`,
      );
    }
    // A start refuses a state whose term is unknown to the log.
    if (state.term > hardState.term) {
      const write = { hardState: { term: state.term as Term, votedFor: null }, entries: [] };
      await Promise.race([new Promise<void>((durable) => log.append(write, durable)), failure.promise]);
    }
    options.report('Installing the state.');
    await installRepaired(dataDir, state.index, () => installSnapshot(dataDir, path, build));
    return {
      from,
      state,
      problem: problem ?? 'none known',
      logContinues: termIn(log.contents, state.index) === state.term,
    };
  } finally {
    others?.stop();
    if (fetched !== null) removeIfPossible(fetched.path);
    await log.close();
  }
}

/** Deletes the fetched file. The next start deletes it if this fails. */
function removeIfPossible(path: string): void {
  try {
    rmSync(path, { force: true });
  } catch {
    // The repair already reports problems of the disk.
  }
}

/** The value of `--force` that replaces a state without a known problem. */
export const forceConfirmation = 'replace a sound state';

/** Returns the disk claims at this start: see `Hello.found`. */
function diskClaimsOf(contents: LogContents): DiskClaims {
  const { hardState, lastIndex } = contents;
  return {
    term: hardState.term,
    votedFor: hardState.votedFor ?? 0,
    entryTerm: termIn(contents, lastIndex) ?? 0,
    entryIndex: lastIndex,
  };
}

/** Returns the term of an entry in the log or of the one before the first; null for all others. */
function termIn({ previous, lastIndex, termRuns }: LogContents, index: number): number | null {
  if (index === previous.index) return previous.term;
  if (index < previous.index || index > lastIndex) return null;
  return termRuns.findLast(({ firstIndex }) => firstIndex <= index)?.term ?? null;
}
