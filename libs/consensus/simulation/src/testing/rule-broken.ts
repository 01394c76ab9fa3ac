import { Violation } from '../checks.ts';

/** Returns the rule that `work` breaks, or null. */
export function ruleBrokenBy(play: () => void): string | null {
  try {
    play();
  } catch (error) {
    if (error instanceof Violation) return error.rule;
    throw error;
  }
  return null;
}
