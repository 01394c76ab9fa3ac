import { createHash } from 'node:crypto';

import type { RotationState, StopCause } from '@env-cli/editing';

import { formatCount, formatTime } from '../../output/text.ts';
import type { Credential, TargetFacts } from './target.ts';

/** The part of the rotation file that decides the steps. */
export interface Plan {
  readonly environment: string;
  readonly users: readonly [string, string];
  readonly everyMs: number;
  readonly drainMs: number;
  readonly consumers: readonly string[];
}

/** What the operator asks for. `finish` continues a rotation, and starts none. */
export type Request =
  | { readonly kind: 'schedule' | 'finish' | 'retire' | 'unretire' }
  | { readonly kind: 'start'; readonly isUrgent: boolean; readonly isRepair: boolean };

/** A reason not to retire the old login. */
export interface Wait {
  readonly kind: 'drain' | 'held' | 'connection' | 'consumer' | 'dependent' | 'mirror' | 'instance' | 'region' | 'incomplete';
  readonly message: string;
}

/** What the clusters know about the published password. */
export interface Evidence {
  readonly waits: readonly Wait[];
  /** The principals that have received it. */
  readonly received: readonly string[];
}

export interface Facts {
  readonly nowMs: number;
  /** Null before the first rotation. */
  readonly state: RotationState | null;
  /** Null if the variables are absent or empty. */
  readonly published: Credential | null;
  /** Only in the phase `prepared`. */
  readonly prepared: Credential | null;
  readonly target: TargetFacts;
  /** Why a login has failed. Null if it has worked, or if there is no such credential at the target. */
  readonly loginProblems: { readonly published: string | null; readonly prepared: string | null };
  /** Null unless a drain waits for it. */
  readonly evidence: Evidence | null;
}

export type Action = 'prepare' | 'install' | 'publish' | 'retire' | 'unretire';

/** `state` is the state after the step. The last three kinds end a run. */
export type Step =
  | { readonly kind: Action; readonly state: RotationState }
  | { readonly kind: 'wait'; readonly state: RotationState | null; readonly waits: readonly Wait[] }
  | { readonly kind: 'stop'; readonly state: RotationState | null; readonly cause: StopCause; readonly detail: string }
  | { readonly kind: 'refuse'; readonly state: RotationState | null; readonly problem: string };

/** All rules of a rotation. It has no clock and no I/O. */
export function nextStep(plan: Plan, request: Request, facts: Facts): Step {
  const state = facts.state && {
    ...facts.state,
    environment: plan.environment,
    everyMs: plan.everyMs,
    drainMs: plan.drainMs,
    stop: null,
  };
  const stop = (cause: StopCause, detail = ''): Step => ({
    kind: 'stop',
    state: state && { ...state, stop: cause },
    cause,
    detail,
  });
  if (request.kind === 'start' && request.isRepair) return prepare(plan, facts, request);
  const doubt = doubtOf(plan, facts);
  if (doubt !== null) return stop(doubt, doubt === 'login-failed' ? facts.loginProblems.published! : '');
  if (request.kind === 'start') return prepare(plan, facts, request);
  if (request.kind === 'retire' || request.kind === 'unretire') return byHand(request.kind, state, facts);
  const { nowMs, target, loginProblems } = facts;
  if (state === null || state.phase === 'idle') {
    if (target.enabled.includes(nextUser(plan, facts))) return stop('other-enabled');
    const isDue = request.kind === 'schedule' && (state === null || nowMs >= state.sinceMs + plan.everyMs);
    return isDue ? prepare(plan, facts, { isUrgent: false, isRepair: false }) : { kind: 'wait', state, waits: [] };
  }
  if (state.phase === 'draining') return drain(plan, state, facts);
  if (target.generation < state.generation) {
    const mayBeInUse = target.enabled.includes(state.user) && !state.isRepair && state.mode !== 'urgent';
    return mayBeInUse ? stop('other-enabled') : { kind: 'install', state };
  }
  if (loginProblems.prepared !== null) return stop('install-failed', loginProblems.prepared);
  // An old user that is disabled can still have connections, which `--now` must end.
  const phase = target.enabled.includes(otherUser(plan, state.user)) || state.mode === 'urgent' ? 'draining' : 'idle';
  return { kind: 'publish', state: { ...state, phase, isRepair: false, digest: digestOf(facts.prepared!), sinceMs: nowMs } };
}

export function otherUser({ users: [first, second] }: Plan, user: string | undefined): string {
  return user === first ? second : first;
}

function digestOf({ user, password }: Credential): string {
  return createHash('sha256').update(`${user}\0${password}`).digest('base64url');
}

/** A sign that the state does not describe what programs use. */
function doubtOf({ users }: Plan, { state, published, target, loginProblems }: Facts): StopCause | null {
  if (target.generation > (state?.generation ?? 0)) return 'lost-step';
  if (state !== null && !users.includes(state.user)) return 'foreign-user';
  if (state?.phase === 'prepared' && published?.user === state.user) return 'variables-changed';
  if (state?.isRepair === true) return null;
  if (state !== null && state.digest !== '' && state.digest !== (published && digestOf(published))) return 'variables-changed';
  if (published !== null && !users.includes(published.user)) return 'foreign-user';
  return loginProblems.published === null ? null : 'login-failed';
}

/** Never the published user. If that is a foreign one, programs may still have the last user that the rotator has published. */
function nextUser(plan: Plan, { state, published }: Facts): string {
  if (published !== null && plan.users.includes(published.user)) return otherUser(plan, published.user);
  return state?.phase === 'prepared' && plan.users.includes(state.user) ? state.user : otherUser(plan, state?.user);
}

function prepare(plan: Plan, facts: Facts, request: { readonly isUrgent: boolean; readonly isRepair: boolean }): Step {
  const { state, target, nowMs } = facts;
  const { environment, everyMs, drainMs } = plan;
  // A repair must not turn the unfinished answer to a leak into an ordinary drain.
  const isUrgent = request.isUrgent || (state?.mode === 'urgent' && state.phase !== 'idle');
  const isRepair = request.isRepair || state?.isRepair === true;
  return {
    kind: 'prepare',
    state: {
      environment,
      phase: 'prepared',
      generation: Math.max(state?.generation ?? 0, target.generation) + 1,
      user: nextUser(plan, facts),
      mode: isUrgent ? 'urgent' : 'scheduled',
      isRepair,
      digest: isRepair ? '' : (state?.digest ?? ''),
      sinceMs: nowMs,
      received: [],
      everyMs,
      drainMs,
      stop: null,
    },
  };
}

function byHand(kind: 'retire' | 'unretire', state: RotationState | null, facts: Facts): Step {
  const refuse = (problem: string): Step => ({ kind: 'refuse', state: facts.state, problem });
  if (state === null || state.phase === 'prepared') return refuse(`there is no old login. Run the command without --${kind}`);
  if (kind === 'retire') return { kind, state: { ...state, phase: 'idle' } };
  if (state.mode === 'urgent')
    return refuse('the old password was replaced with --now, so it counts as leaked and stays disabled');
  return { kind, state: { ...state, phase: 'draining', mode: 'held' } };
}

function drain(plan: Plan, before: RotationState, { nowMs, target, evidence }: Facts): Step {
  if (before.mode === 'urgent') return { kind: 'retire', state: { ...before, phase: 'idle' } };
  const received = plan.consumers.filter((name) => before.received.includes(name) || evidence!.received.includes(name));
  const state = { ...before, received };
  const old = otherUser(plan, state.user);
  const [endMs, connections] = [state.sinceMs + plan.drainMs, target.connections.get(old) ?? 0];
  const waits: Wait[] = [];
  if (state.mode === 'held') waits.push({ kind: 'held', message: '--unretire keeps the old login enabled until --retire' });
  if (nowMs < endMs) waits.push({ kind: 'drain', message: `the drain lasts until ${formatTime(new Date(endMs))}` });
  if (connections > 0) waits.push({ kind: 'connection', message: `${old} has ${formatCount(connections, 'open connection')}` });
  for (const name of plan.consumers.filter((consumer) => !received.includes(consumer)))
    waits.push({ kind: 'consumer', message: `the consumer ${name} has not received the new password` });
  const all = [...waits, ...evidence!.waits];
  return all.length > 0 ? { kind: 'wait', state, waits: all } : { kind: 'retire', state: { ...state, phase: 'idle' } };
}
