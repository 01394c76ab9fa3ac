import { Violation } from '../../../libs/consensus/simulation/src/checks.ts';
import { restoreSequenceOf } from '../restores/sequence.ts';
import { RestoreWorld } from '../restores/world.ts';
import { sequenceOf } from './sequence.ts';
import { MirrorWorld } from './world.ts';

export interface Failure {
  readonly seed: number;
  readonly rule: string;
  /** Steps that break the rule, separated by `; `. None of them can be omitted. */
  readonly steps: string;
}

/** A kind of sequences: the steps of a seed, and a new world that plays them. */
interface Subject {
  readonly sequenceOf: (seed: number) => string[];
  readonly newWorld: () => Pick<MirrorWorld, 'play' | 'scheduler'>;
}

/** The steps alone determine a run. */
const storesInUse: Subject = { sequenceOf, newWorld: () => new MirrorWorld(1) };
export const restores: Subject = { sequenceOf: restoreSequenceOf, newWorld: () => new RestoreWorld(1) };

/** Returns the rule that the steps break, or null. Adds the situations of the run to `reached`. */
export async function brokenRuleOf(
  lines: readonly string[],
  reached?: Set<string>,
  subject = storesInUse,
): Promise<string | null> {
  const world = subject.newWorld();
  try {
    await world.play(lines);
  } catch (error) {
    return error instanceof Violation ? error.rule : `no unexpected error: ${String(error)}`;
  }
  for (const situation of world.scheduler.counts.keys()) reached?.add(situation);
  return null;
}

/** Runs seeds until one breaks a rule. */
export async function firstFailure(
  firstSeed: number,
  count: number,
  reached?: Set<string>,
  subject = storesInUse,
): Promise<Failure | null> {
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    const lines = subject.sequenceOf(seed);
    const rule = await brokenRuleOf(lines, reached, subject);
    if (rule !== null) return { seed, rule, steps: (await shrink(lines, rule, subject)).join('; ') };
  }
  return null;
}

async function shrink(failing: readonly string[], rule: string, subject: Subject): Promise<readonly string[]> {
  let lines = failing;
  for (const size of [16, 4, 1]) {
    for (let at = lines.length - size; at >= 0; at -= size) {
      const fewer = lines.toSpliced(at, size);
      if ((await brokenRuleOf(fewer, undefined, subject)) === rule) lines = fewer;
    }
  }
  return lines.length < failing.length ? shrink(lines, rule, subject) : lines;
}
