import type { MessageInitShape } from '@bufbuild/protobuf';
import type { Refusal } from '@env-cli/environments';
import { unreachable } from '@env-cli/support';
import type { HeldVariableSchema, StuckMirrorSchema } from '@env-cli/wire';

import type { Applied } from '../../member/member.ts';
import { type ApiRefusal, Refused } from '../errors/refusal.ts';
import { shownDependents, type ShownDependents } from '../responses/link-writer.ts';

export type HeldVariable = MessageInitShape<typeof HeldVariableSchema>;

/** The result of a command that was applied. */
export interface ProposalResult {
  /** The revision of the write, or the newest revision if nothing changed. */
  readonly revision: number;
  readonly changed: boolean;
  /** The session had already executed the command. */
  readonly replayed: boolean;
  /** A state with this applied index contains the result. */
  readonly appliedIndex: number;
  /** The newest revision of that state, if another region executed the write. */
  readonly stateRevision?: number;
  /** Absent if the write affects no dependent. */
  readonly dependents?: ShownDependents | undefined;
  /** The variables that a guess has marked as secrets. */
  readonly marked?: readonly { readonly environment: string; readonly name: string }[];
  /** Mirrors that the write waited for and that have not delivered it yet, sorted. Absent if the write did not wait. */
  readonly mirrorsBehind?: readonly string[];
  /** Those of them that an operator must fix, sorted. Absent if the write did not wait. */
  readonly mirrorsStuck?: readonly StuckMirror[];
  /** Kept objects that did not fail the wait. Absent if the write did not wait. */
  readonly heldVariables?: readonly HeldVariable[];
}

/**
 * Converts the result of a command. Throws a refusal as an error. `sequence` is the number in the session, or 0. `shown` removes
 * from a refusal what the caller cannot read. It defaults to the whole refusal.
 */
export function proposalResultOf(
  { result, appliedIndex }: Applied,
  sequence: number,
  shown: (refusal: Refusal) => ApiRefusal = (refusal) => refusal,
): ProposalResult {
  switch (result.kind) {
    case 'applied':
    case 'unchanged': {
      const done = { revision: result.revision, changed: result.kind === 'applied', replayed: false, appliedIndex };
      if (result.kind === 'unchanged' || (result.dependents ?? result.marked) === undefined) return done;
      const marked = result.marked?.map(({ environment, variable: name }) => ({ environment, name })) ?? [];
      return { ...done, marked, dependents: result.dependents && shownDependents(result.dependents) };
    }
    case 'replayed': {
      const { outcome, revision } = result;
      if (outcome === 'applied' || outcome === 'unchanged')
        return { revision, changed: outcome === 'applied', replayed: true, appliedIndex };
      throw new Refused({ code: 'replayed-refusal', answer: outcome, sequence });
    }
    case 'refused':
      throw new Refused(shown(result.refusal));
    default:
      return unreachable(result);
  }
}

/** A mirror that needs an operator, in a response. */
export type StuckMirror = MessageInitShape<typeof StuckMirrorSchema> & { readonly mirror: string };

/** Time for which a write waits for mirrors if its request names none. */
export const mirrorWaitMsDefault = 30_000;
