import { encodeState, type RotationState, runRecordMs } from '@env-cli/rotation';
import { unreachable } from '@env-cli/support';

import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { isKept, nextStep } from './next-step.ts';
import { type ActionStep, type Evidence, type Facts, otherUser, type Plan, type Request, type Step } from './plan.ts';
import { withHolders } from './readers.ts';
import type { Credential, Target } from './target.ts';

/** One write to the cluster. */
export interface Update {
  readonly state: RotationState;
  /** Stored beside the state until its publication. */
  readonly prepared?: Credential;
  readonly published?: Credential;
}

/** A strong read of the state and the published variables. */
export interface Stored extends Pick<Facts, 'state' | 'published' | 'prepared'> {
  /** The variables have changed, or the cluster was restored, since the state was written. `doctor` reports that. */
  readonly isUnverified: boolean;
  /** Throws if the cluster would refuse the write. False if another client has changed what was read. */
  check(update: Update): Promise<boolean>;
  /** False, and without an effect, if another client has changed what was read. */
  write(update: Update): Promise<boolean>;
}

export interface Ports {
  readonly target: Target;
  readonly read: () => Promise<Stored>;
  readonly collectEvidence: () => Promise<Evidence>;
  /** The dependents that would get the password without its user, each with its remedy. */
  readonly findSplitUses: () => Promise<readonly string[]>;
  readonly nowMs: () => number;
  readonly newPassword: () => string;
  /** Called after each step that has changed something, with the facts before it. */
  readonly report: (step: ActionStep, facts: Facts) => Promise<void>;
}

/** The step that ends a run, and the facts before it. */
export interface Outcome {
  readonly step: Step;
  readonly facts: Facts;
}

/** A rotation has four steps. The others are for conflicts with a second rotator. */
const stepsMax = 12;
/** A run of a drain looks this long for short connections, but at most for a quarter of `drain` and of `every`. */
const watchMsMax = 5_000;

/** Executes the steps that are possible. Tests plant bugs with `decide`. */
export async function runRotation(plan: Plan, asked: Request, ports: Ports, decide = nextStep): Promise<Outcome> {
  // All reads follow the lock. A statement from an earlier read could hit the user that is published by now.
  await ports.target.lock();
  let request = asked;
  for (let count = 0; count < stepsMax; count++) {
    const { facts, stored } = await observe(plan, request, ports, true);
    const step = await withObstacles(decide(plan, request, facts), facts, ports);
    if (step.kind === 'refuse') return { step, facts };
    if (step.kind === 'wait' || step.kind === 'block') await ports.target.claim();
    if (step.kind === 'wait' || step.kind === 'stop' || step.kind === 'block') {
      if (await record(step.state, stored, facts)) return { step: { ...step, state: recorded(step.state, facts) }, facts };
    } else if (await check(step, stored, ports)) {
      // After `prepare`, the state no longer proves that a mark with an earlier name is its own.
      if (!step.state.isRepair || facts.target.otherRotation !== undefined) await ports.target.claim();
      const state = { ...step.state, runMs: facts.nowMs };
      const { isDone, remaining = [] } = await execute(plan, request, { ...step, state }, stored, ports);
      if (!isDone && remaining.length > 0) {
        const waits = remaining.map((message) => ({ kind: 'connection', message }) as const);
        return { step: { kind: 'wait', state: recorded(facts.state, facts), waits }, facts };
      }
      if (!isDone) continue;
      await ports.report({ ...step, warnings: [...(step.warnings ?? []), ...remaining] }, facts);
      request = { kind: 'finish' };
    }
  }
  const advice = 'Check that no other program writes its environments, and that a command stores the generation';
  throw new CliError(exitCodes.conflict, `the rotation did not end within ${stepsMax} steps. ${advice}.`);
}

/** Returns the next step, and changes nothing. `isChecked`: throws if the cluster would refuse that step. */
export async function previewRotation(plan: Plan, request: Request, ports: Ports, isChecked: boolean): Promise<Outcome> {
  const { facts, stored } = await observe(plan, request, ports, isChecked);
  const step = await withObstacles(nextStep(plan, request, facts), facts, ports);
  if (isChecked && step.kind !== 'stop' && step.state !== null)
    await check({ kind: step.kind, state: step.state }, stored, ports);
  return { step, facts };
}

async function observe(
  plan: Plan,
  request: Request,
  ports: Ports,
  isWatching: boolean,
): Promise<{ readonly facts: Facts; readonly stored: Stored }> {
  const { kind } = request;
  const stored = await ports.read();
  const { state, published, prepared } = stored;
  const isDraining = state?.phase === 'draining' && state.mode !== 'urgent' && (kind === 'schedule' || kind === 'finish');
  // The other runs note who reads the password, because a member forgets that at a restart.
  const isNoting =
    kind === 'schedule' && state !== null && published !== null && (state.phase === 'idle' || state.mode !== 'urgent');
  const evidence = isDraining || isNoting ? await ports.collectEvidence() : null;
  const forMs = Math.min(watchMsMax, plan.drainMs / 4, plan.everyMs / 4);
  const watch = isDraining && isWatching && kind === 'schedule' ? { user: otherUser(plan, state.user), forMs } : undefined;
  // The connections are read after the evidence, which can take long.
  const target = await ports.target.inspect(watch);
  const isPrepared = state?.phase === 'prepared';
  // The holder of a leaked password can make its login fail. That must not prevent its replacement.
  const isUrgent = (kind === 'start' && request.isUrgent) || (isPrepared && state.mode === 'urgent');
  // A repair needs the result only to choose between two enabled users, and before it changes the published user.
  const isNeeded =
    kind === 'start' && request.isRepair
      ? !isUrgent && plan.users.every((user) => target.enabled.includes(user))
      : isPrepared && state.isRepair
        ? published?.user === state.user
        : !isUrgent;
  const isTried = isNeeded || target.otherRotation !== undefined;
  const isInstalled = prepared !== null && target.generation === state?.generation && kind !== 'start';
  const loginProblems = {
    // The password of a foreign user can belong to another system.
    published: published !== null && isTried && plan.users.includes(published.user) ? await ports.target.login(published) : null,
    prepared: isInstalled ? await ports.target.login(prepared) : null,
  };
  const unready = isInstalled && loginProblems.prepared === null ? await ports.target.prove(prepared, target.generation) : [];
  return { stored, facts: { nowMs: ports.nowMs(), state, published, prepared, target, loginProblems, unready, evidence } };
}

/** A rotation neither begins nor publishes while that would break programs. After a leak or a lost step, they only get a warning. */
async function withObstacles(step: Step, facts: Facts, ports: Ports): Promise<Step> {
  const { state, published, target } = facts;
  if (step.kind !== 'prepare' && step.kind !== 'publish') return step;
  const { user, mode, generation } = step.state;
  const isRepair = (step.kind === 'prepare' ? step.state : state!).isRepair;
  const isForced = mode === 'urgent' || (isRepair && generation > 1 && target.generation > 0);
  if (isForced && step.kind === 'prepare') return step;
  const find = async (): Promise<string[]> => [
    ...(await ports.target.differences(published?.user ?? null, user)),
    ...(await ports.findSplitUses()),
  ];
  if (isForced) {
    const found = await find().catch((error: Error) => [`the uses of the password were not checked: ${error.message}`]);
    return { ...step, warnings: [...(step.warnings ?? []), ...found] };
  }
  const obstacles = await find();
  return obstacles.length === 0
    ? step
    : { kind: 'block', state: state && { ...withHolders(state, facts), stop: null, obstacle: obstacles[0]! }, obstacles };
}

function recorded(state: RotationState | null, { nowMs }: Facts): RotationState | null {
  return state && { ...state, runMs: nowMs };
}

/** Writes the state at the end of a run, if it has news. False after a conflict. */
async function record(state: RotationState | null, stored: Stored, facts: Facts): Promise<boolean> {
  if (state === null) return true;
  const isRecent = Math.abs(facts.nowMs - (state.runMs ?? 0)) < runRecordMs;
  if (isRecent && !stored.isUnverified && encodeState(state) === encodeState(stored.state!)) return true;
  return await stored.write({ state: recorded(state, facts)! });
}

/** A rotation does not begin, and the target does not change, if the cluster would refuse the result. */
function check(
  { kind, state }: { readonly kind: Step['kind']; readonly state: RotationState },
  stored: Stored,
  ports: Ports,
): Promise<boolean> {
  const leadsToPublication = kind === 'prepare' || kind === 'install' || kind === 'publish';
  return stored.check(leadsToPublication ? { state, published: { user: state.user, password: ports.newPassword() } } : { state });
}

/**
 * Within a step, a crash between the two changes leaves a state from which the next run continues. It is not done after a conflict,
 * nor while sessions of a leaked password remain.
 */
async function execute(
  plan: Plan,
  request: Request,
  step: ActionStep,
  stored: Stored,
  ports: Ports,
): Promise<{ readonly isDone: boolean; readonly remaining?: readonly string[] }> {
  const { target } = ports;
  const { kind, state } = step;
  const { user, generation, mode } = state;
  const old = otherUser(plan, user);
  switch (kind) {
    case 'prepare': {
      const prepared = step.isKept === true ? stored.published! : { user, password: ports.newPassword() };
      return { isDone: await stored.write({ state, prepared }) };
    }
    case 'install':
      await target.install(stored.prepared!, generation, isKept(stored));
      return { isDone: true };
    case 'publish': {
      // These connections were opened with an earlier password, which may have leaked too.
      const remaining = mode === 'urgent' ? await target.disconnect(user, generation) : [];
      return (await stored.write({ state, published: stored.prepared! })) ? { isDone: true, remaining } : { isDone: false };
    }
    case 'retire': {
      await target.change('disable', old, generation);
      const remaining = mode === 'urgent' ? await target.disconnect(old, generation) : [];
      if (remaining.length > 0 && request.kind !== 'retire') return { isDone: false, remaining };
      return (await stored.write({ state })) ? { isDone: true, remaining } : { isDone: false };
    }
    case 'unretire':
      if (!(await stored.write({ state }))) return { isDone: false };
      await target.change('enable', old, generation);
      return { isDone: true };
    default:
      return unreachable(kind);
  }
}
