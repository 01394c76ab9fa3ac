import { createHash } from 'node:crypto';

import type { RotationState, StopCause } from '@env-cli/rotation';
import { durationUnitsMs } from '@env-cli/support';

import { formatCount, formatTime } from '../../output/text.ts';
import { drain, retireEarly } from './drain.ts';
import { effectOf, nextUser, repairChoice } from './next-user.ts';
import { type Facts, otherUser, type Plan, type Request, type Step } from './plan.ts';
import { remembered, unknownReader, unlistedReader, withHolders, withLists } from './readers.ts';
import type { Credential } from './target.ts';

/** Replicas that the file does not name get `drain`, but at most this time, to receive a password. */
const unnamedLagMsMax = 5 * durationUnitsMs.m;
const generatedPassword = /^[A-Za-z0-9]{43}$/;

/** All rules of a rotation. It has no clock and no I/O. */
export function nextStep(plan: Plan, request: Request, facts: Facts): Step {
  const { nowMs, target, loginProblems } = facts;
  const doubt = doubtOf(plan, facts);
  const stored = facts.state && { ...withLists(facts.state), ...fieldsOfRun(plan) };
  // With a doubt, the variables need not have the password of this generation.
  const state = stored !== null && doubt === null ? withHolders(stored, facts) : stored;
  const stop = (cause: StopCause, detail = ''): Step => ({
    kind: 'stop',
    state: state && { ...state, stop: cause },
    cause,
    detail,
  });
  // A state that fits the target, with a password that works there, proves that the mark is from an earlier name of this rotation.
  const isProven = plan.users.includes(facts.published?.user ?? '') && loginProblems.published === null;
  if (target.otherRotation !== undefined && (doubt !== null || !isProven || state?.generation !== target.generation))
    return { kind: 'refuse', state: facts.state, problem: target.otherRotation };
  if (request.kind === 'start' && request.isRepair) return prepare(plan, { ...facts, state }, request);
  if (doubt !== null) return stop(doubt, doubt === 'login-failed' ? loginProblems.published! : '');
  if (request.kind === 'start') return prepare(plan, { ...facts, state }, request);
  if (request.kind === 'retire' || request.kind === 'unretire') return byHand(plan, request.kind, state, facts);
  if (state === null || state.phase === 'idle') {
    if (target.enabled.includes(nextUser(plan, facts))) return stop('other-enabled');
    const isDue = request.kind === 'schedule' && (state === null || nowMs >= state.sinceMs + plan.everyMs);
    if (!isDue) return { kind: 'wait', state, waits: [] };
    return prepare(plan, { ...facts, state }, { isUrgent: false, isRepair: false });
  }
  if (state.phase === 'draining') return drain(plan, state, facts);
  if (target.generation < state.generation) {
    const mayBeInUse = target.enabled.includes(state.user) && !state.isRepair && state.mode !== 'urgent';
    return mayBeInUse ? stop('other-enabled') : { kind: 'install', state };
  }
  const rejection = state.mode === 'urgent' ? undefined : facts.unready.find(({ isPassing }) => !isPassing);
  const problem = loginProblems.prepared ?? rejection?.message;
  return problem === undefined ? publish(plan, state, facts) : stop('install-failed', problem);
}

/** The fields that each run sets again. */
function fieldsOfRun({ environment, everyMs, drainMs, variables, origin }: Plan) {
  const names = [variables.user, variables.password];
  return { environment, everyMs, drainMs, variables: names, ...(origin && { origin }), stop: null, obstacle: '' };
}

function digestOf({ user, password }: Credential): string {
  return createHash('sha256').update(`${user}\0${password}`).digest('base64url');
}

/** Whether a repair has taken over the published credential. */
export function isKept({ published, prepared }: Pick<Facts, 'published' | 'prepared'>): boolean {
  return prepared !== null && published?.user === prepared.user && published.password === prepared.password;
}

/** A sign that the state does not describe what programs use. */
function doubtOf({ users }: Plan, facts: Facts): StopCause | null {
  const { state, published, target, loginProblems } = facts;
  if (target.generation > (state?.generation ?? 0)) return 'lost-step';
  if (state !== null && !users.includes(state.user)) return 'foreign-user';
  if (state?.phase === 'prepared' && published?.user === state.user)
    return state.isRepair && isKept(facts) === (loginProblems.published === null) ? null : 'variables-changed';
  if (state?.isRepair === true) return null;
  if (state !== null && state.digest !== '' && state.digest !== (published && digestOf(published))) return 'variables-changed';
  if (state !== null && state.phase !== 'prepared' && published?.user !== state.user) return 'variables-changed';
  if (published !== null && !users.includes(published.user)) return 'foreign-user';
  return loginProblems.published === null ? null : 'login-failed';
}

/** A repair must not turn the unfinished answer to a leak into an ordinary drain. */
function isUrgentAfter(state: RotationState | null, isAsked: boolean): boolean {
  return isAsked || (state?.mode === 'urgent' && state.phase !== 'idle');
}

/** What `--repair` would do now. It completes "The repair". */
export function repairEffect(plan: Plan, facts: Facts, isAskedNow: boolean): string {
  const isUrgent = isUrgentAfter(facts.state, isAskedNow);
  return effectOf(plan, facts, repairChoice(plan, facts, { doubt: doubtOf(plan, facts), isUrgent }), isUrgent);
}

function prepare(plan: Plan, facts: Facts, request: { readonly isUrgent: boolean; readonly isRepair: boolean }): Step {
  const { state, target, nowMs } = facts;
  const isUrgent = isUrgentAfter(state, request.isUrgent);
  const isRepair = request.isRepair || state?.isRepair === true;
  const doubt = doubtOf(plan, facts);
  const choice = isRepair ? repairChoice(plan, facts, { doubt, isUrgent }) : { user: nextUser(plan, facts), isKept: false };
  const hasUnknownReaders = isRepair && (choice.isKept || (doubt !== null && doubt !== 'login-failed'));
  return {
    kind: 'prepare',
    isKept: choice.isKept,
    state: {
      ...fieldsOfRun(plan),
      phase: 'prepared',
      generation: Math.max(state?.generation ?? 0, target.generation) + 1,
      user: choice.user,
      mode: isUrgent ? 'urgent' : 'scheduled',
      isRepair,
      digest: isRepair ? '' : (state?.digest ?? ''),
      sinceMs: nowMs,
      received: [],
      holders: [],
      readers: remembered([...(hasUnknownReaders ? [unknownReader] : []), ...(state?.holders ?? []), ...(state?.readers ?? [])]),
    },
  };
}

function publish(plan: Plan, state: RotationState, facts: Facts): Step {
  const { nowMs, target, published } = facts;
  const { unnamedReplicas = 0 } = target;
  const problems = facts.unready.map(({ message }) => message);
  const endMs = state.sinceMs + Math.min(plan.drainMs, unnamedLagMsMax);
  // Without a working credential, programs gain nothing from this delay.
  if (unnamedReplicas > 0 && nowMs < endMs && published !== null && !state.isRepair && state.mode !== 'urgent')
    problems.push(
      `${formatCount(unnamedReplicas, 'replica')} that postgres.replicas lacks can lag until ${formatTime(new Date(endMs))}`,
    );
  if (problems.length > 0 && state.mode !== 'urgent')
    return { kind: 'wait', state, waits: problems.map((message) => ({ kind: 'replica', message })) };
  // An old user that is disabled can still have connections, which `--now` must end.
  const isDrained = !target.enabled.includes(otherUser(plan, state.user)) && state.mode !== 'urgent';
  const digest = isKept(facts) && !generatedPassword.test(published!.password) ? '' : digestOf(facts.prepared!);
  const next = isDrained ? ({ phase: 'idle', readers: [] } as const) : ({ phase: 'draining' } as const);
  // Programs already have a password that a repair has kept, and the members may have forgotten those reads.
  const kept = isKept(facts) && { holders: [unlistedReader] };
  return { kind: 'publish', state: { ...state, ...next, ...kept, isRepair: false, digest, sinceMs: nowMs }, warnings: problems };
}

function byHand(plan: Plan, kind: 'retire' | 'unretire', state: RotationState | null, facts: Facts): Step {
  const refuse = (problem: string): Step => ({ kind: 'refuse', state: facts.state, problem });
  if (state === null || state.phase === 'prepared') return refuse(`there is no old login. Run the command without --${kind}`);
  if (kind === 'retire') return retireEarly(plan, state, facts);
  if (state.mode === 'urgent')
    return refuse('the old password was replaced with --now, so it counts as leaked and stays disabled');
  return { kind, state: { ...state, phase: 'draining', mode: 'held' } };
}
