import type { Revision } from '@env-cli/keyspace';

import type { RequestId } from '../commands/command.ts';
import type { Refusal, RefusalCode } from './command-refusal.ts';

/**
 * The result of a command.
 *
 * - `applied`: the command changed the state. `revision` is the revision of the write; for other commands, the newest revision.
 * - `unchanged`: there was nothing to change. `revision` is the newest revision.
 * - `refused`: the command changed nothing.
 * - `replayed`: the session has already executed the command. `outcome` is the stored result.
 */
export type CommandResult =
  | {
      readonly kind: 'applied';
      readonly revision: Revision;
      readonly dependents?: DependentCounts;
      readonly marked?: readonly MarkedVariable[];
    }
  | { readonly kind: 'unchanged'; readonly revision: Revision }
  | { readonly kind: 'refused'; readonly refusal: Refusal }
  | { readonly kind: 'replayed'; readonly revision: Revision; readonly outcome: 'applied' | 'unchanged' | RefusalCode };

/** A variable that has become a secret without a declaration. Sessions do not store it. */
export interface MarkedVariable {
  readonly environment: string;
  readonly variable: string;
}

/** The effect of a write on environments that it does not name. Sessions do not store it. */
export interface DependentCounts {
  readonly changed: number;
  /** The names of those that could not be resolved. */
  readonly frozen: readonly string[];
  /** The leader resolves further dependents afterwards. */
  readonly isPending: boolean;
}

/** The result of one command of an entry, and the request that waits for it. */
export interface CommandOutcome {
  readonly requestId: RequestId;
  readonly result: CommandResult;
}
