import { encodeState, type RotationState } from '@env-cli/editing';
import { unreachable } from '@env-cli/support';

import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { type Action, type Evidence, type Facts, nextStep, otherUser, type Plan, type Request, type Step } from './next-step.ts';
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
  /** Throws if the cluster would refuse the write. False if another client has changed what was read. */
  check(update: Update): Promise<boolean>;
  /** False, and without an effect, if another client has changed what was read. */
  write(update: Update): Promise<boolean>;
}

export interface Ports {
  readonly target: Target;
  readonly read: () => Promise<Stored>;
  readonly collectEvidence: () => Promise<Evidence>;
  readonly nowMs: () => number;
  readonly newPassword: () => string;
  /** Called after each step that has changed something, with the facts before it. */
  readonly report: (step: Step & { readonly kind: Action }, facts: Facts) => Promise<void>;
}

/** A rotation has four steps. The others are for conflicts with a second rotator. */
const stepsMax = 12;

/** Executes the steps that are possible, and returns the one that ends the run. Tests plant bugs with `decide`. */
export async function runRotation(plan: Plan, asked: Request, ports: Ports, decide = nextStep): Promise<Step> {
  // All reads follow the lock. A statement from an earlier read could hit the user that is published by now.
  await ports.target.lock();
  let request = asked;
  for (let count = 0; count < stepsMax; count++) {
    const { facts, stored } = await observe(plan, request, ports);
    const step = decide(plan, request, facts);
    if (step.kind === 'refuse') return step;
    if (step.kind === 'wait' || step.kind === 'stop') {
      const { state } = step;
      if (state === null || encodeState(state) === encodeState(stored.state!) || (await stored.write({ state }))) return step;
    } else if ((await check(step, stored, ports)) && (await execute(plan, step, stored, ports))) {
      await ports.report(step, facts);
      request = { kind: 'finish' };
    }
  }
  const advice = 'Check that no other program writes its environments, and that a command stores the generation';
  throw new CliError(exitCodes.conflict, `the rotation did not end within ${stepsMax} steps. ${advice}.`);
}

/** Returns the next step, and changes nothing. `isChecked`: throws if the cluster would refuse that step. */
export async function previewRotation(
  plan: Plan,
  request: Request,
  ports: Ports,
  isChecked: boolean,
): Promise<{ readonly step: Step; readonly facts: Facts }> {
  const { facts, stored } = await observe(plan, request, ports);
  const step = nextStep(plan, request, facts);
  if (isChecked && step.kind !== 'stop' && step.state !== null)
    await check({ kind: step.kind, state: step.state }, stored, ports);
  return { step, facts };
}

async function observe(
  { users }: Plan,
  request: Request,
  ports: Ports,
): Promise<{ readonly facts: Facts; readonly stored: Stored }> {
  const { kind } = request;
  const stored = await ports.read();
  const { state, published, prepared } = stored;
  const isDraining = state?.phase === 'draining' && state.mode !== 'urgent' && (kind === 'schedule' || kind === 'finish');
  const evidence = isDraining ? await ports.collectEvidence() : null;
  // The connections are read after the evidence, which can take long.
  const target = await ports.target.inspect();
  // The holder of a leaked password can make its login fail. That must not prevent its replacement.
  const isGivenUp =
    (kind === 'start' && (request.isUrgent || request.isRepair)) ||
    (state?.phase === 'prepared' && (state.mode === 'urgent' || state.isRepair));
  const loginProblems = {
    // The password of a foreign user can belong to another system.
    published: published !== null && !isGivenUp && users.includes(published.user) ? await ports.target.login(published) : null,
    prepared: prepared !== null && target.generation === state?.generation ? await ports.target.login(prepared) : null,
  };
  return { stored, facts: { nowMs: ports.nowMs(), state, published, prepared, target, loginProblems, evidence } };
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

/** Within a step, a crash between the two changes leaves a state from which the next run continues. False after a conflict. */
async function execute(
  plan: Plan,
  { kind, state }: Step & { readonly kind: Action },
  stored: Stored,
  ports: Ports,
): Promise<boolean> {
  const { target } = ports;
  const { user, generation, mode } = state;
  const old = otherUser(plan, user);
  switch (kind) {
    case 'prepare':
      return await stored.write({ state, prepared: { user, password: ports.newPassword() } });
    case 'install':
      await target.install(stored.prepared!, generation);
      return true;
    case 'publish':
      // These connections were opened with an earlier password, which may have leaked too.
      if (mode === 'urgent') await target.change('disconnect', user, generation);
      return await stored.write({ state, published: stored.prepared! });
    case 'retire':
      await target.change('disable', old, generation);
      if (mode === 'urgent') await target.change('disconnect', old, generation);
      return await stored.write({ state });
    case 'unretire':
      if (!(await stored.write({ state }))) return false;
      await target.change('enable', old, generation);
      return true;
    default:
      return unreachable(kind);
  }
}
