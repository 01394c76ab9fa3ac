import { type MirrorObstacle, obstacleOfEnvironment, readMirrors, syncStateOfEnvironment } from '@env-cli/mirroring';
import { toRevision } from '@env-cli/keyspace';
import type { AwaitMirrors, WriteRequest } from '@env-cli/wire';

import { afterCommit, type CallContext } from '../../calls/admission/call-context.ts';
import { invalid } from '../../calls/errors/refusal.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { milliseconds } from '../../calls/requests/duration.ts';
import { namespaceOf } from '../../calls/requests/requested-names.ts';
import { mirrorWaitMsDefault, type ProposalResult, type StuckMirror } from '../../calls/writes/proposal-result.ts';
import { DependentDeliveries } from './dependent-deliveries.ts';
import { canSee } from './mirror-rights.ts';
import { stuckOf } from './stuck.ts';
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
  // The home of a forwarded write has waited for its mirrors.
  if (awaited === null || done.mirrorsBehind !== undefined) return done;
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
  // The result of a repeated write does not show whether the first one had dependents.
  const hasNoDependents = done.changed && !done.replayed && done.dependents === undefined;
  const dependents = new DependentDeliveries(namespaceOf(request), hasNoDependents ? [] : environments, done.revision);
  const seen = await pollUntil(
    services,
    { ...afterCommit(context), deadline: Math.max(context.deadline, untilMs + marginMs) },
    { untilMs, appliedIndex: done.appliedIndex, canContinue: () => dependents.canContinue },
    (snapshot) => waitOutcomeOf(snapshot, request, awaited, { environments, dependents, revision: done.revision, expedite }),
    (outcome) => isOver(outcome) && (dependents.isResolved || outcome.stuck.length > 0),
  );
  return {
    ...done,
    dependents: done.dependents && { ...done.dependents, pending: !dependents.isResolved },
    mirrorsBehind: [...seen.behind, ...seen.unknown].toSorted(),
    mirrorsStuck: seen.stuck,
  };
}

function waitOutcomeOf(
  snapshot: Snapshot,
  request: WriteRequest,
  { names }: AwaitMirrors,
  wait: {
    readonly environments: readonly string[];
    readonly dependents: DependentDeliveries;
    readonly revision: number;
    /** Called for each delivery that is behind. */
    readonly expedite: (mirror: number, environment: string) => void;
  },
): { readonly behind: readonly string[]; readonly stuck: readonly StuckMirror[]; readonly unknown: readonly string[] } {
  const { environments, dependents, revision, expedite } = wait;
  dependents.beginPoll(snapshot);
  const wanted = new Set(names);
  const { tables, rights } = snapshot;
  const mirrors = readMirrors(tables, namespaceOf(request)).filter((mirror) => canSee(rights, mirror));
  const known = new Set(mirrors.map(({ definition }) => definition.name));
  const behind: string[] = [];
  const stuck: StuckMirror[] = [];
  for (const mirror of mirrors) {
    const { name } = mirror.definition;
    if (wanted.size > 0 && !wanted.has(name)) continue;
    const lagging = environments.filter((of) => syncStateOfEnvironment(tables, mirror, of, toRevision(revision)) !== 'holds');
    const derived = dependents.laggingAt(tables, mirror);
    if (lagging.length === 0 && derived === null) continue;
    lagging.push(...(derived ?? []));
    behind.push(name);
    for (const environment of lagging) expedite(mirror.id, environment);
    const obstacle = () => lagging.map((of) => obstacleOfEnvironment(tables, mirror, of)).reduce(moreSevere, null);
    const found = stuckOf(snapshot, mirror, obstacle);
    if (found !== null) stuck.push(found);
  }
  // The write is committed, so an unknown mirror name can no longer cause an error.
  return { behind, stuck, unknown: [...wanted].filter((name) => !known.has(name)) };
}

/** A dead letter takes precedence over a pause, because it has a cause. */
function moreSevere(a: MirrorObstacle | null, b: MirrorObstacle | null): MirrorObstacle | null {
  return a?.kind === 'dead-letter' || b === null ? a : b;
}
