import type { Configuration, Index, InitialState, Term } from '@env-cli/raft';

import type { LogContents } from './ports.ts';

/** The position of a state when it is opened at its checkpoint. */
export interface StateAtStart {
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  readonly configuration: Configuration;
  /** See `InitialState.configurationIndex`. */
  readonly configurationIndex: number;
}

/** How a member starts with the log and the state on its disk. */
export type StartPlan =
  | { readonly kind: 'start'; readonly initial: InitialState }
  /** The state is newer than the log. The log is first reset to begin after the state; term and vote are kept. */
  | { readonly kind: 'reset-log'; readonly index: Index; readonly term: Term; readonly initial: InitialState }
  /** Log and state do not belong together. `lacks` names the older one. An old log may lack votes. */
  | { readonly kind: 'refused'; readonly lacks: 'state' | 'log'; readonly problem: string };

/**
 * Compares the log with the state (docs/internals/invariants.md, "The log").
 *
 * A crash between the installation of a snapshot and the reset of the log leaves a state that is newer than its log. It can also
 * leave a log with another term at the applied index: the log then still holds the entries that the snapshot replaced.
 */
export function planStart(log: LogContents, state: StateAtStart): StartPlan {
  const { appliedIndex, appliedTerm, configuration } = state;
  if (appliedIndex < log.previous.index) {
    const problem =
      `the state has applied entries up to ${appliedIndex}, but the log begins with ${log.previous.index + 1}. The` +
      ' entries between them are missing, for example because the state was replaced by an older copy';
    return { kind: 'refused', lacks: 'state', problem };
  }
  const applied = appliedIndex as Index;
  const configurationIndex = state.configurationIndex as Index;
  if (appliedIndex <= log.lastIndex && termAt(log, appliedIndex) === appliedTerm) {
    return { kind: 'start', initial: { log, applied, configuration, configurationIndex } };
  }
  const term = appliedTerm as Term;
  const { hardState } = log;
  if (hardState.term < term) {
    return {
      kind: 'refused',
      lacks: 'log',
      problem: `the state has term ${term}, but the highest term in the log is ${hardState.term}, so they do not belong together`,
    };
  }
  const emptied = { hardState, previous: { index: applied, term }, lastIndex: applied, termRuns: [], configurations: [] };
  return { kind: 'reset-log', index: applied, term, initial: { log: emptied, applied, configuration, configurationIndex } };
}

function termAt(log: LogContents, index: number): number {
  if (index === log.previous.index) return log.previous.term;
  let term = -1;
  for (const run of log.termRuns) if (run.firstIndex <= index) term = run.term;
  return term;
}
