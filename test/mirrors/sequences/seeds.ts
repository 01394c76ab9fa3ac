import { Violation } from '../../../libs/simulation/src/checks.ts';
import { sequenceOf } from './sequence.ts';
import { MirrorWorld } from './world.ts';

export interface Failure {
  readonly seed: number;
  readonly rule: string;
  /** Steps that break the rule, separated by `; `. None of them can be omitted. */
  readonly steps: string;
}

/** Returns the rule that the steps break, or null. Adds the situations of the run to `reached`. */
export async function brokenRuleOf(lines: readonly string[], reached?: Set<string>): Promise<string | null> {
  // The steps alone determine a run.
  const world = new MirrorWorld(1);
  try {
    await world.play(lines);
  } catch (error) {
    return error instanceof Violation ? error.rule : `no unexpected error: ${String(error)}`;
  }
  for (const situation of world.scheduler.counts.keys()) reached?.add(situation);
  return null;
}

/** Runs seeds until one breaks a rule. */
export async function firstFailure(firstSeed: number, count: number, reached?: Set<string>): Promise<Failure | null> {
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    const rule = await brokenRuleOf(sequenceOf(seed), reached);
    if (rule !== null) return { seed, rule, steps: (await shrink(sequenceOf(seed), rule)).join('; ') };
  }
  return null;
}

async function shrink(failing: readonly string[], rule: string): Promise<readonly string[]> {
  let lines = failing;
  for (const size of [16, 4, 1]) {
    for (let at = lines.length - size; at >= 0; at -= size) {
      const fewer = lines.toSpliced(at, size);
      if ((await brokenRuleOf(fewer)) === rule) lines = fewer;
    }
  }
  return lines.length < failing.length ? shrink(lines, rule) : lines;
}
