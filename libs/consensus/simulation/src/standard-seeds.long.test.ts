import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { beforeAll, describe, expect, test } from '@jest/globals';

import type { Missed } from './coverage.ts';
import type { Seeds } from './seeds.ts';
import { firstSeed } from './testing/first-seed.ts';

type Standard = Omit<Seeds, 'deaths' | 'faults' | 'failed'> & {
  readonly deaths: Readonly<Record<string, number>>;
  readonly faults: Readonly<Record<string, number>>;
  readonly failed: { readonly seed: number; readonly message: string } | null;
  readonly cpuSeconds: number;
  readonly coverage: { readonly functions: number; readonly missed: readonly Missed[] };
};

/** A branch, by its file and the beginning of its source, and the reason. */
type Listed = readonly [file: string, begins: string, why: string];

/** Branches that no run can reach. */
const unreachable: readonly Listed[] = [
  ['leading.ts', '{ const leader = leaderOf(member); const refusal', 'the replica proposes only while it is the leader'],
  ['leading.ts', "{ const refusal = { code: 'too-large'", 'the replica never packs an entry of that size'],
  ['membership.ts', 'if (progress === undefined) continue;', 'a leader tracks every member'],
  ['raft.ts', "return member.role.kind === 'leader' ? becomeFollower(", 'the replica sends `step-down` only to a leader'],
  ['raft.ts', 'default: return unreachable(message);', 'no other kind exists'],
  [
    'reading.ts',
    "return out.push({ kind: 'read-refused', id, refusal: { code: 'no-leader' } });",
    'the replica requests a read only if it knows the leader',
  ],
  ['receiving.ts', 'default: return unreachable(message);', 'no other kind exists'],
  ['receiving.ts', 'default: return unreachable(kind);', 'no other kind exists'],
  ['replication.ts', 'if (progress === undefined || matchIndex > ', 'replies of removed members are ignored'],
  ['replication.ts', 'if (progress === undefined) return;', 'replies of removed members are ignored'],
  ['replication.ts', 'if (progress === undefined || round > ', 'replies of removed members are ignored'],
  ['replication.ts', 'voter === member.id ? log.flushedIndex', 'a leader tracks every voter'],
  ['rounds.ts', 'voter === member.id ? reads.begun', 'a leader tracks every voter'],
  ['transfer.ts', 'if (leaderState.transfer === null) return;', 'only a running transfer is ended'],
];

/** Branches that few runs reach. The standard run may miss them. */
const seldom: readonly Listed[] = [
  [
    'election.ts',
    'if (!canCampaign(member)) return;',
    'the target of a transfer learns during the transfer that it must not campaign',
  ],
  ['following.ts', "out.send(from, { kind: 'committed'", 'the sender of a commit index knows a lower one than the receiver'],
  ['membership.ts', "return { code: 'change-in-flight'", 'a change is requested during a joint configuration'],
  ['receiving.ts', "member.out.push({ kind: 'discard-snapshot'", 'a snapshot of an earlier term arrives late'],
  [
    'transfer.ts',
    '&& !configuration.voters.includes(leaderState.transfer.to)',
    'the target of a transfer is removed during the transfer',
  ],
  ['transfer.ts', "endTransfer(member, leaderState, 'target-left');", 'the target of a transfer is removed during the transfer'],
];

function isListed({ file, text }: Missed): boolean {
  return [...unreachable, ...seldom].some(([one, begins]) => one === file && text.startsWith(begins));
}

describe(`the 280 standard seeds, from seed ${firstSeed}`, () => {
  let run: Standard;
  beforeAll(async () => {
    const flags = ['--conditions=@env-cli/source', '--disable-warning=ExperimentalWarning'];
    const args = [...flags, 'libs/consensus/simulation/src/main.ts', '--standard', '--from', firstSeed];
    // V8 counts no branches in code from a cache.
    const env = { ...process.env, NODE_DISABLE_COMPILE_CACHE: '1' };
    const { stdout } = await promisify(execFile)(process.execPath, args, { env, maxBuffer: 16 * 1024 * 1024 });
    run = JSON.parse(stdout) as Standard;
    const rate = Math.round(run.events / run.cpuSeconds);
    process.stdout.write(
      `${run.runs} seeds, ${run.events} events, ${rate} events per second of one core, with branch coverage\n`,
    );
  }, 2_400_000);

  test('no standard seed breaks a rule', () => {
    expect(run.failed && `seed ${run.failed.seed}: ${run.failed.message}`).toBeNull();
  });

  test('the standard seeds contain every fault, crash point, event and effect', () => {
    const { faults, deaths, effects, eventsByKind, network, disks, clients, leadershipTransfers } = run;
    const counts = {
      ...faults,
      ...deaths,
      ...effects,
      ...eventsByKind,
      ...network,
      ...disks,
      ...clients,
      ...leadershipTransfers,
    };
    expect(Object.entries(counts).filter(([, count]) => count === 0)).toEqual([]);
    expect(run.installsFailed).toBeGreaterThan(0);
    expect(run.changes).toBeGreaterThan(run.runs);
    expect(run.lostMembers).toBeGreaterThan(50);
    // Every lost member is replaced.
    expect(run.newMembers).toBeGreaterThan(run.lostMembers);
    expect(run.snapshotsInstalled).toBeGreaterThan(100);
    expect(run.olderDisksRefused).toBeGreaterThan(50);
    expect(clients.replayed).toBeGreaterThan(1000);
    expect(clients.reads).toBeGreaterThan(1000);
    expect(run.agreed).toBeGreaterThan(0.9 * run.runs);
  });

  test('the standard seeds reach every reachable branch of the Raft core', () => {
    expect(run.coverage.functions).toBeGreaterThan(50);
    expect(run.coverage.missed.filter((missed) => !isListed(missed))).toEqual([]);
  });

  test('the standard seeds reach no branch that is listed as unreachable', () => {
    const { missed } = run.coverage;
    const stale = unreachable.filter(([file, begins]) => !missed.some((one) => one.file === file && one.text.startsWith(begins)));
    expect(stale).toEqual([]);
  });
});
