import { deliveryFactsOf } from '@env-cli/environments';
import {
  type DeliveryFacts,
  type DeliveryVerdict,
  deliveryVerdict,
  isSettled,
  type MirrorRow,
  readMirrors,
  type Spares,
} from '@env-cli/mirroring';
import { isHome, placedAt } from '@env-cli/regions';
import type { AwaitMirrors, WriteRequest } from '@env-cli/wire';

import { afterCommit, type CallContext } from '../../../calls/admission/call-context.ts';
import { invalid } from '../../../calls/errors/refusal.ts';
import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { milliseconds } from '../../../calls/requests/duration.ts';
import { namespaceOf } from '../../../calls/requests/requested-names.ts';
import { mirrorWaitMsDefault, type ProposalResult, type StuckMirror } from '../../../calls/writes/proposal-result.ts';
import { DependentDeliveries, reachesPrefix } from './dependent-deliveries.ts';
import { HeldVariables } from './held-variables.ts';
import { canSee } from '../rights/mirror-rights.ts';
import { strayLabelsOf } from './stray-labels.ts';
import { hiddenMirror, stuckInDrill, stuckOf } from '../status/stuck.ts';
import { isOver, pollUntil, type WaitServices } from './wait.ts';

/** Maximum time that a write waits for mirrors, in milliseconds. */
const waitMsMax = 600_000;
/** Time before the deadline of a call that is reserved for the response, in milliseconds. */
const marginMs = 200;
/** Further dependents are delivered in their turn, so that a large base does not delay all other deliveries. */
const expeditedMax = 1_000;

/** Checks `await_mirrors` before the write. Null if the write waits for no mirrors. */
export function awaitedOf(request: WriteRequest): AwaitMirrors | null {
  const awaited = request.awaitMirrors;
  if (awaited === undefined) return null;
  const timeoutMs = awaited.timeout === undefined ? mirrorWaitMsDefault : milliseconds(awaited.timeout, 'await_mirrors.timeout');
  if (timeoutMs <= waitMsMax) return awaited;
  throw invalid('await_mirrors.timeout', `must be at most ${waitMsMax / 1000} s`);
}

/** Waits until mirrors hold the environments of a write and their dependents, or until one of them needs an operator. */
export async function awaitMirrors(
  services: WaitServices,
  context: CallContext,
  request: WriteRequest,
  done: ProposalResult,
  deadline: number | null,
): Promise<ProposalResult> {
  const awaited = awaitedOf(request);
  if (awaited === null) return done;
  // The home of a forwarded write has waited for its mirrors. Those of this region follow, unless the call is in revisions of the home.
  const isForwarded = done.mirrorsBehind !== undefined;
  if (isForwarded && (done.mirrorsBehind.length > 0 || request.home !== undefined)) return done;
  const namespace = namespaceOf(request);
  const { appliedIndex } = done;
  const revision = isForwarded && done.dependents?.pending ? 0 : done.revision;
  const timeoutMs = awaited.timeout === undefined ? mirrorWaitMsDefault : milliseconds(awaited.timeout, 'await_mirrors.timeout');
  const untilMs = Math.min(performance.now() + timeoutMs, deadline === null ? Number.POSITIVE_INFINITY : deadline - marginMs);
  const environments = [...new Set(request.operations.map(({ environment }) => environment))];
  const expedited = new Set<string>();
  const expedite = (mirror: number, environment: string): void => {
    if (expedited.size >= expeditedMax && !environments.includes(environment)) return;
    const delivery = `${mirror} ${environment}`;
    if (!expedited.has(delivery)) services.mirrorWorker.expedite(mirror, environment);
    expedited.add(delivery);
  };
  const waiting = { ...afterCommit(context), deadline: Math.max(context.deadline, untilMs + marginMs) };
  const read = <T>(work: (snapshot: Snapshot) => T): Promise<T> =>
    services.reads.readLocal(waiting, { freshness: { kind: 'any' }, appliedIndex }, work);
  // The result of a write does not show the dependents of an earlier attempt, or those that were stale before.
  const hasNoDependents =
    done.changed &&
    !done.replayed &&
    done.dependents === undefined &&
    !(await read(({ tables }) => hasStaleDependents(deliveryFactsOf(tables), namespace)));
  const dependents = new DependentDeliveries(namespace, hasNoDependents ? [] : environments, revision);
  const held = new HeldVariables(request.operations, done.changed && !isForwarded ? revision : null);
  const wait = { namespace, names: awaited.names, environments, dependents, held, revision, isForwarded, expedite };
  const [seen, elsewhere] = await Promise.all([
    pollUntil(
      services,
      waiting,
      { untilMs, appliedIndex, canContinue: () => dependents.canContinue },
      (snapshot) => stuckInDrill(services.member.isDrill, waitOutcomeOf(snapshot, wait)),
      (outcome) => isOver(outcome) && (isForwarded || dependents.isResolved || outcome.stuck.length > 0),
    ),
    done.mirrorsStuck ?? services.otherRegions.abandonedAtEarlierHomes(read, wait, untilMs),
  ]);
  const stuck = [...seen.stuck, ...elsewhere].toSorted((a, b) => Number(a.mirror > b.mirror) - Number(a.mirror < b.mirror));
  // The calling region must also learn of the pending dependents of a repeated write.
  const counts = done.dependents ?? (context.viaRegion === null || dependents.isResolved ? undefined : { changed: 0, frozen: 0 });
  return {
    ...done,
    // The calling region needs the changes of all dependents before it can judge its own mirrors.
    ...(context.viaRegion !== null && !hasNoDependents && { stateRevision: dependents.resolvedRevision ?? revision }),
    dependents: isForwarded ? done.dependents : counts && { ...counts, pending: !dependents.isResolved },
    mirrorsBehind: [...new Set([...seen.behind, ...seen.unknown, ...elsewhere.flatMap(({ mirror }) => mirror || [])])].toSorted(),
    mirrorsStuck: stuck,
    heldVariables: [...(done.heldVariables ?? []), ...held.named],
  };
}

/** Whether any dependent is frozen, or waits for its new home. */
function hasStaleDependents(facts: DeliveryFacts, namespace: string): boolean {
  return (
    facts.frozenNames(namespace, { prefix: '', regions: 'copies' }, 1).length > 0 || facts.hasPendingDependents(namespace, '', 0)
  );
}

interface Wait {
  readonly namespace: string;
  /** The awaited mirrors. Empty for all. */
  readonly names: readonly string[];
  readonly environments: readonly string[];
  readonly dependents: DependentDeliveries;
  readonly held: HeldVariables;
  /** 0 if a forwarded write has not arrived in this region, or if its home has not resolved all dependents. */
  readonly revision: number;
  readonly isForwarded: boolean;
  /** Called for each delivery that is behind. */
  readonly expedite: (mirror: number, environment: string) => void;
}

function waitOutcomeOf(
  snapshot: Snapshot,
  wait: Wait,
): { readonly behind: readonly string[]; readonly stuck: readonly StuckMirror[]; readonly unknown: readonly string[] } {
  const { namespace, names, environments, dependents, isForwarded, expedite } = wait;
  dependents.beginPoll(snapshot);
  const { tables, rights } = snapshot;
  const facts = deliveryFactsOf(tables);
  const spares: Spares = (...delivery) => wait.held.spare(snapshot, ...delivery);
  const unknown = new Set(names);
  const mirrors = readMirrors(tables, namespace);
  const stuck = strayLabelsOf(snapshot, mirrors, isForwarded ? [] : environments).filter(
    ({ mirror }) => names.length === 0 || names.includes(mirror),
  );
  const behind = stuck.map(({ mirror }) => mirror);
  for (const mirror of mirrors) {
    const isSeen = canSee(rights, mirror);
    if (names.length > 0 && !(isSeen && unknown.delete(mirror.definition.name))) continue;
    const own = environments.map((name) => [name, verdictOfWritten(facts, mirror, name, wait, spares)] as const);
    const derived = dependents.laggingAt(facts, mirror, spares);
    const lagging = [
      ...own,
      ...(derived ?? []).map((name) => [name, deliveryVerdict(facts, mirror, name, Infinity, spares)] as const),
    ].flatMap(([environment, verdict]) => (isSettled(verdict) ? [] : { environment, verdict }));
    if (lagging.length === 0 && derived === null) continue;
    behind.push(isSeen ? mirror.definition.name : hiddenMirror);
    for (const { environment } of lagging) expedite(mirror.id, environment);
    // Other obstacles take precedence over a pause, because they have a cause.
    const obstacles = lagging.filter(({ verdict }) => verdict !== 'pending');
    const worst = obstacles.find(({ verdict }) => verdict !== 'paused') ?? obstacles[0];
    const found = stuckOf(snapshot, mirror, worst?.verdict ?? 'pending', worst?.environment);
    if (found !== null) stuck.push(found);
  }
  // The write is committed, so an unknown mirror name can no longer cause an error.
  return { behind, stuck, unknown: isForwarded ? [] : [...unknown] };
}

function verdictOfWritten(
  facts: DeliveryFacts,
  mirror: MirrorRow,
  name: string,
  { revision, isForwarded }: Wait,
  spares: Spares,
): DeliveryVerdict {
  const verdict = deliveryVerdict(facts, mirror, name, revision, spares);
  // A frozen environment has its own writes.
  if (verdict !== 'frozen' && !isSettled(verdict)) return verdict;
  const { federation } = facts;
  const { prefix, regions } = mirror.definition;
  const placed =
    federation && reachesPrefix(facts.tables, mirror.namespace, name, prefix)
      ? placedAt(federation, mirror.namespace, name)
      : null;
  if (placed === null || isHome(federation!, placed)) return 'delivered';
  // The rows say nothing about a write that has not arrived, or whose delivery a move has dropped during the wait.
  const isUnknown = regions === 'copies' ? revision === 0 && placed.holding.kind === 'copy' : !isForwarded;
  return isUnknown ? 'pending' : 'delivered';
}
