import { MemoryTables } from '@env-cli/keyspace';
import type { Configuration, HardState, Index, MemberId, Term } from '@env-cli/raft';

import { RaftChecks, Violation } from './checks.ts';
import { Clients } from './clients.ts';
import { type Boundary, boundaries } from './crash.ts';
import { type DiskCounts, LogDisk } from './disk-log.ts';
import { SeenDisk } from './disk-seen.ts';
import { StateDisk } from './disk-state.ts';
import { checkAlarms, checkEqual, checkRoster, checkWrites } from './end-checks.ts';
import { checkFailover } from './failover-checks.ts';
import { type FaultKind, Faults, planFaults } from './faults.ts';
import { bootstrapTables } from './bootstrap.ts';
import { FaultContext } from './fault-context.ts';
import { type TransferCounts, noTransfers } from './leadership-transfers.ts';
import { type Disks, SimulatedMember, type SimulationContext } from './simulated-member.ts';
import { isWhole } from './random-changes.ts';
import { reliableNetwork, Network } from './network.ts';
import { Random } from './random.ts';
import type { Recorder } from './recording.ts';
import { drawSettings, type RunSettings } from './settings.ts';
import { type EventKind, Timeline } from './timeline.ts';
import { type EffectCounts, noEffects } from './watched-core.ts';

export interface RunOptions {
  readonly seed: number;
  /** Called with each line of the trace. */
  readonly trace?: (text: string) => void;
  /** Records the data of the page. */
  readonly recorder?: Recorder;
  /** Reduces the settings of the seed. Defaults to no reduction. */
  readonly reduce?: (settings: RunSettings) => RunSettings;
  /** Whether the fault with this number occurs. Defaults to all. */
  readonly keepsFault?: (number: number) => boolean;
}

/** The result of a run. */
export interface Run {
  readonly seed: number;
  /** Null if no rule was broken. */
  readonly violation: Violation | null;
  readonly events: number;
  readonly eventsByKind: Readonly<Record<EventKind, number>>;
  readonly effects: Readonly<EffectCounts>;
  readonly settings: RunSettings;
  /** The numbers of the planned faults. */
  readonly faultNumbers: readonly number[];
  readonly disks: DiskCounts;
  /** Members with a lost or damaged disk. */
  readonly lostMembers: number;
  /** Members that started with an empty disk and an unused id. */
  readonly newMembers: number;
  readonly virtualMs: number;
  readonly terms: number;
  readonly committed: number;
  /** The last entry after which a majority of the members reported the same hashes, or 0. */
  readonly agreedIndex: number;
  readonly clients: Clients['counts'];
  readonly network: Network['counts'];
  readonly faults: ReadonlyMap<FaultKind, number>;
  /** The number of crashes at each crash point. */
  readonly deaths: ReadonlyMap<Boundary, number>;
  readonly snapshotsInstalled: number;
  /** Complete snapshots that could not be installed. */
  readonly installsFailed: number;
  /** Committed membership changes. */
  readonly changes: number;
  /** Members that were rejected because of an older copy of their disk. */
  readonly olderDisksRefused: number;
  readonly leadershipTransfers: Readonly<TransferCounts>;
}

/** Maximum number of events. Every run that makes progress has fewer. */
const eventsMax = 3_000_000;
/** The cluster must recover within this number of election timeouts after the faults. */
const healElections = 400;

/** Increases the probability of crashes at crash points that a run rarely reaches. */
function rarityOf(boundary: Boundary): number {
  if (boundary.startsWith('snapshot') || boundary.startsWith('log reset') || boundary === 'vote sent') return 60;
  return boundary.startsWith('log compact') || boundary.startsWith('checkpoint') || boundary.startsWith('term and vote') ? 20 : 1;
}

/** Runs one cluster from one seed: first with faults, then without. At the end, all checks must succeed. */
export function simulate(options: RunOptions): Run {
  const { seed, trace = () => undefined, recorder, reduce = (drawn) => drawn, keepsFault = () => true } = options;
  const settings = reduce(drawSettings(Random.of(seed, 'settings')));
  const timeline = new Timeline();
  const network = new Network(
    timeline,
    Random.of(seed, 'network'),
    recorder === undefined ? null : (carried) => recorder.message(carried),
  );
  const electionMs = settings.member.tickMs * settings.member.electionTicks;
  const line = (text: string): void => {
    recorder?.line(timeline.nowMs, text);
    trace(`${timeline.nowMs.toFixed(2).padStart(10)} ${text}`);
  };
  const ids = Array.from({ length: settings.memberCount }, (_, i) => (i + 1) as MemberId);
  const configuration: Configuration = { voters: ids, votersOutgoing: [], learners: [], learnersNext: [], learnersJoining: [] };
  const deaths = new Map<Boundary, number>(boundaries.map((boundary) => [boundary, 0]));
  const clients = new Clients(timeline, Random.of(seed, 'clients'), settings.clients);
  const members = new Map<MemberId, SimulatedMember>();
  const list: SimulatedMember[] = [];
  const deathDraws = Random.of(seed, 'deaths');
  const connectionDraws = Random.of(seed, 'connections');
  let crashProbability = 0;
  let snapshotsInstalled = 0;
  let installsFailed = 0;
  let olderDisksRefused = 0;
  const leadershipTransfers = noTransfers();
  const context: SimulationContext = {
    timeline,
    random: Random.of(seed, 'members'),
    network,
    checks: new RaftChecks(list, configuration, { index: 1, term: 1 }),
    configuration,
    settings: settings.member,
    effects: noEffects(),
    members,
    dies: (_member, boundary) => {
      if (!deathDraws.chance(crashProbability * rarityOf(boundary))) return false;
      deaths.set(boundary, deaths.get(boundary)! + 1);
      return true;
    },
    installed: () => snapshotsInstalled++,
    installFailed: () => installsFailed++,
    died: (member) => {
      if (settings.closesConnections) faultContext.connections.crashed(member, connectionDraws);
      faultContext.died(member, deathDraws.chance(0.3) ? deathDraws.span(0, 0.3) : deathDraws.span(0, 4));
    },
    refused: () => olderDisksRefused++,
    transferReported: (kind) => leadershipTransfers[kind]++,
    trace: line,
  };
  // Ids increase and are never reused.
  const attachMember = (disks: Disks): SimulatedMember => {
    const id = (list.length + 1) as MemberId;
    const member = new SimulatedMember(id, context, disks, clients.callbacksOf(id));
    members.set(id, member);
    list.push(member);
    return member;
  };
  const initialTables = bootstrapTables(ids);
  for (const _ of ids) attachMember(disksOf(initialTables, { index: 1 as Index, term: 1 as Term }));
  const createMember = (): SimulatedMember => {
    const newcomer = attachMember(disksOf(new MemoryTables(), { index: 0 as Index, term: 0 as Term }));
    line(`member ${newcomer.id} is new`);
    newcomer.start();
    return newcomer;
  };
  const faultContext = new FaultContext({ timeline, network, members: list, electionMs }, createMember, clients);
  const faults = new Faults(seed, faultContext, line);
  const planned = planFaults(Random.of(seed, 'faults'), settings);
  line(`seed ${seed}: ${JSON.stringify(settings)}`);

  let agreedIndex = 0;
  let violation: Violation | null = null;
  const runUntil = (done: () => boolean, untilMs: number, what: string): void => {
    while (!done()) {
      if (timeline.nowMs > untilMs || timeline.events > eventsMax)
        throw new Violation('the cluster recovers after the faults', what);
      if (!timeline.step()) throw new Violation('the cluster recovers after the faults', 'no events are left');
      recorder?.observe(timeline.nowMs, list);
    }
  };
  try {
    for (const member of list) member.start();
    clients.start(list, {
      keys: Random.of(seed, 'custody'),
      access: Random.of(seed, 'access'),
      people: Random.of(seed, 'people'),
      team: Random.of(seed, 'team'),
    });
    if (settings.closesConnections)
      checkFailover(faultContext, connectionDraws, {
        runUntil: (done) => runUntil(done, healElections * electionMs, 'no leader is elected'),
        effects: context.effects,
      });
    const faultsEndMs = timeline.nowMs + settings.faultsMs;
    crashProbability = settings.crashProbability;
    network.conditions = settings.weather;
    faults.run(planned.filter(({ number }) => keepsFault(number)));
    runUntil(() => timeline.nowMs > faultsEndMs, Infinity, 'the faults do not end');
    line('the faults have ended');
    faultContext.connections.check();
    crashProbability = 0;
    network.conditions = reliableNetwork;
    faultContext.end();
    clients.stop();
    const healedMs = timeline.nowMs + healElections * electionMs;
    runUntil(() => clients.finished, healedMs, 'some clients have no response');
    runUntil(() => faultContext.newcomers.settled, healedMs, 'some lost members have no replacement');
    // Lost members do not return. Their replacements are among the others.
    const rest = list.filter((member) => !member.isLost);
    runUntil(() => atRest(rest), healedMs, 'some members are no voters or have not applied all committed entries');
    faultContext.newcomers.removeLost();
    clients.markAtTheEnd();
    runUntil(() => clients.finished, healedMs, 'the state still contains lost members');
    runUntil(() => clients.isDelivered(rest[0]!.tables!), healedMs, 'some changes are not delivered');
    runUntil(() => atRest(rest), healedMs, 'some members are no voters or have not applied all committed entries');
    clients.checkAtTheEnd(rest[0]!.tables!);
    agreedIndex = checkAlarms(rest[0]!.tables!);
    checkEqual(rest.map((member) => ({ id: member.id, tables: member.tables! })));
    checkWrites(rest[0]!.tables!, clients.writes);
    checkRoster(rest[0]!.tables!, rest, list.length);
  } catch (error) {
    violation = violationOf(error);
    line(`violation: ${violation.message}`);
    for (const { id, status } of list) line(`member ${id}: ${status === null ? 'stopped' : JSON.stringify(status)}`);
  }
  return {
    seed,
    violation,
    events: timeline.events,
    eventsByKind: timeline.counts,
    effects: context.effects,
    settings,
    faultNumbers: planned.map(({ number }) => number).filter(keepsFault),
    disks: sumOfDisks(list),
    lostMembers: list.filter((member) => member.isLost).length,
    newMembers: list.length - ids.length,
    virtualMs: timeline.nowMs,
    terms: Math.max(...list.map((member) => member.durableTerm)),
    committed: context.checks.committedIndex,
    agreedIndex,
    clients: clients.counts,
    network: network.counts,
    faults: faults.counts,
    deaths,
    snapshotsInstalled,
    installsFailed,
    changes: context.checks.changes,
    olderDisksRefused,
    leadershipTransfers,
  };
}

function sumOfDisks(members: readonly SimulatedMember[]): DiskCounts {
  const sum: DiskCounts = { tornTails: 0, unsyncedLost: 0 };
  for (const { diskCounts } of members) {
    sum.tornTails += diskCounts.tornTails;
    sum.unsyncedLost += diskCounts.unsyncedLost;
  }
  return sum;
}

/** A broken invariant is a result of the run. All other errors are bugs of the simulator. */
function violationOf(error: unknown): Violation {
  if (error instanceof Violation) return error;
  if (error instanceof Error && error.name === 'BrokenInvariant')
    return new Violation('the invariants of the code hold', error.stack ?? error.message);
  throw error;
}

/** Whether all members are voters and have applied the same entries, and one of them is the leader. */
function atRest(members: readonly SimulatedMember[]): boolean {
  const [first] = members;
  if (first === undefined || !members.some((member) => member.status?.role === 'leader')) return false;
  if (!members.every((member) => member.status !== null && isWhole(member.status.configuration, members))) return false;
  return members.every(
    (member) =>
      member.tables !== null && member.appliedIndex === first.appliedIndex && member.status?.lastIndex === member.appliedIndex,
  );
}

/** The disks of a member before its first start. Its log begins after the applied index. */
function disksOf(tables: MemoryTables, applied: { readonly index: Index; readonly term: Term }): Disks {
  const hardState: HardState = { term: applied.term, votedFor: null };
  return { log: new LogDisk(applied, hardState), state: new StateDisk(tables), seen: new SeenDisk() };
}
