import { setImmediate } from 'node:timers/promises';

import { deliveryFactsOf, linkLists, readLinkList } from '@env-cli/environments';
import { toRevision } from '@env-cli/keyspace';
import { type DeliveryFacts, firstWithVerdict, isSettled, mirrorVerdict, readMirrors } from '@env-cli/mirroring';
import type { MirrorsWaitRequest } from '@env-cli/wire';

import { token } from '../../../base/providers.ts';
import type { CallContext } from '../../../calls/admission/call-context.ts';
import { Refused } from '../../../calls/errors/refusal.ts';
import type { Reads } from '../../../calls/reads/reads.ts';
import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { natural } from '../../../calls/requests/integers.ts';
import { namespaceOf } from '../../../calls/requests/requested-names.ts';
import type { Header } from '../../../calls/responses/response-header.ts';
import type { StuckMirror } from '../../../calls/writes/proposal-result.ts';
import { type Member, MemberUnavailable, type MonotonicMs, stalledError, stalledOutcomeError } from '../../../member/member.ts';
import { canSee } from '../rights/mirror-rights.ts';
import type { OtherRegions } from './other-regions.ts';
import type { OutboxView } from '../status/outbox-view.ts';
import { mirrorOf } from '../status/status.ts';
import { stuckInDrill, stuckOf } from '../status/stuck.ts';

/** Maximum number of rows per mirror that are read. */
const scanMax = 1_000;
/** Minimum time between two reads of the mirrors, in milliseconds. */
const pollIntervalMs = 20;

/** The mirrors that lag behind, and the header of the state in which they did. */
export interface WaitOutcome {
  readonly behind: readonly string[];
  /** The mirrors of `behind` that need an operator. */
  readonly stuck: readonly StuckMirror[];
  /** The mirrors that follow a home in another region. */
  readonly standby: readonly string[];
  readonly header: Header;
}

export interface WaitServices {
  readonly member: Member;
  readonly reads: Reads;
  readonly draining: AbortSignal;
  readonly mirrorWorker: OutboxView;
  readonly otherRegions: OtherRegions;
}

export const MIRROR_WAITS = token<WaitServices>('mirror waits');

/** Waits until mirrors hold a revision, until one of them needs an operator, or until `until`. */
export async function waitForMirrors(
  services: WaitServices,
  context: CallContext,
  request: MirrorsWaitRequest,
  until: MonotonicMs,
): Promise<WaitOutcome> {
  const { reads } = services;
  const requested = natural(request.revision, 'revision');
  // A strong read, so that all writes before the call are included.
  const first = await reads.readLocal(context, { freshness: { kind: 'strong' }, appliedIndex: 0 }, (snapshot) => {
    const { revision } = snapshot.progress;
    if (requested > revision) throw new Refused({ code: 'future-revision', asked: toRevision(requested), newest: revision });
    for (const name of request.names) mirrorOf(snapshot, { namespace: request.namespace, name });
    const read = outcomesOf(request, requested || revision);
    return { read, outcome: stuckInDrill(services.member.isDrill, read(snapshot)) };
  });
  if (isOver(first.outcome)) return first.outcome;
  return pollUntil(services, context, { untilMs: until, appliedIndex: 0 }, first.read, isOver);
}

/** Whether the wait is over: no mirror lags behind, or one of them needs an operator. */
export function isOver({ behind, stuck }: Pick<WaitOutcome, 'behind' | 'stuck'>): boolean {
  return behind.length === 0 || stuck.length > 0;
}

interface Polls {
  readonly untilMs: MonotonicMs;
  readonly appliedIndex: number;
  /** Whether the next read needs no newer state. Defaults to never. */
  readonly canContinue?: () => boolean;
}

/** Reads the state after every change until `isEnough` accepts the result, or until the time is over. */
export async function pollUntil<T>(
  { member, reads, draining }: WaitServices,
  context: CallContext,
  { untilMs, appliedIndex, canContinue }: Polls,
  read: (snapshot: Snapshot) => T,
  isEnough: (seen: T) => boolean,
): Promise<T> {
  const cancelled = new AbortController();
  const stopListening = context.onCancelled(() => cancelled.abort());
  const endPrompt = member.applyPromptly();
  const seen = () => reads.readLocal(context, { freshness: { kind: 'any' }, appliedIndex }, read);
  try {
    let last = await seen();
    while (!isEnough(last) && performance.now() < untilMs && !cancelled.signal.aborted && !draining.aborted) {
      if (member.disk.isStalled) throw stalledError();
      await (canContinue?.() ? setImmediate() : nextApplied(member, untilMs));
      last = await seen();
    }
    return last;
  } catch (error) {
    // A write that waits for its mirrors has been executed.
    throw member.disk.isStalled && appliedIndex > 0 && error instanceof MemberUnavailable ? stalledOutcomeError() : error;
  } finally {
    endPrompt();
    stopListening();
  }
}

/** The awaited revision rises until the changes up to the requested one have reached their dependents. */
function outcomesOf(request: MirrorsWaitRequest, requested: number): (snapshot: Snapshot) => WaitOutcome {
  let revision = requested;
  let isPropagating: boolean | undefined;
  return (snapshot) => {
    // A propagation can have ended before the call, in later revisions.
    isPropagating ??= readLinkList(snapshot.tables, linkLists.linked(namespaceOf(request)), '', 1).length > 0;
    if (isPropagating) ({ revision } = snapshot.progress);
    const facts = deliveryFactsOf(snapshot.tables);
    const hasPendingDependents = (namespace: string, prefix: string): boolean =>
      facts.hasPendingDependents(namespace, prefix, requested);
    isPropagating = hasPendingDependents(namespaceOf(request), '');
    return outcomeOf(snapshot, { ...facts, hasPendingDependents }, request, revision);
  };
}

function outcomeOf(snapshot: Snapshot, facts: DeliveryFacts, request: MirrorsWaitRequest, revision: number): WaitOutcome {
  const wanted = new Set(request.names);
  const { tables, header, rights } = snapshot;
  const behind: string[] = [];
  const standby: string[] = [];
  const stuck: StuckMirror[] = [];
  for (const mirror of readMirrors(tables, namespaceOf(request))) {
    const { name } = mirror.definition;
    if (!canSee(rights, mirror) || (wanted.size > 0 && !wanted.has(name))) continue;
    const verdict = mirrorVerdict(facts, mirror, revision, scanMax);
    if (verdict === 'unselected') standby.push(name);
    if (isSettled(verdict)) continue;
    behind.push(name);
    const environment = verdict === 'pending' ? undefined : firstWithVerdict(facts, mirror, verdict, scanMax);
    const found = stuckOf(snapshot, mirror, verdict, environment);
    if (found !== null) stuck.push(found);
  }
  return { behind, stuck, standby, header };
}

/** Resolves after the next applied entry and the minimum delay. */
function nextApplied(member: Member, until: MonotonicMs): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(done, Math.max(0, until - performance.now()));
    const stopStalls = member.disk.onStalled(done);
    const stopApplied = member.onApplied(() => {
      stop();
      setTimeout(resolve, pollIntervalMs);
    });
    function stop(): void {
      clearTimeout(timer);
      stopStalls();
      stopApplied();
    }
    function done(): void {
      stop();
      resolve();
    }
  });
}
