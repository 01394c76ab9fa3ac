import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { readMirrors } from '@env-cli/mirroring';
import type { ConsequencesSchema } from '@env-cli/wire';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { warningsOfDisabledValues } from './disabled-warnings.ts';
import { warningsOfLinks } from './link-warnings.ts';
import { compareMove, movesIn } from './move-comparison.ts';
import { NameUsers, type Surroundings } from './name-users.ts';
import { warningsOfNames } from './name-warnings.ts';
import type { PreviewSight, TriedWrite } from './preview-sight.ts';
import { warningsOfRefusals } from './refusal-warnings.ts';
import { mayHaveTemporaryValues, notesOfReturns } from './return-notes.ts';
import { warningsOfReturns } from './return-warnings.ts';
import { warningsOfRotations } from './rotation-warnings.ts';
import { warningsOfTargets } from './target-warnings.ts';
import { warningsOfValues } from './value-warnings.ts';
import { type Warning, warningsOf } from './warning.ts';
import { WrittenEnvironment } from './written-environment.ts';

export type Consequences = Required<Omit<MessageInitShape<typeof ConsequencesSchema>, '$typeName' | '$unknown'>>;

/** The warnings of a response, and the characters of their messages. */
const warningsMax = 200;
const charactersMax = 100_000;
/** Environments whose returns are tried. */
const forecastsMax = 4;
/** The notes about temporary values in a response. */
const returnNotesMax = 4_096;
/** Enough for 1,000 dependents with 200 variables each. A preview blocks the API thread. */
const stepsMax = 250_000;

/**
 * What a write causes besides its changes. Its author and its approvers get it from here, each by the own rights.
 * `omissions` are sentences about changes that the preview lacks.
 */
export function consequencesOf(
  snapshot: Snapshot,
  surroundings: Surroundings,
  write: TriedWrite,
  sight: PreviewSight | null,
  omissions: readonly string[] = [],
): Consequences {
  const { namespace } = write;
  const canRead = (name: string): boolean => snapshot.rights.allows('read', { namespace, name });
  const budget = { steps: stepsMax };
  const named = [...new Set(write.body.operations.map(({ environment }) => environment))]
    .filter(canRead)
    .map((name) => new WrittenEnvironment(snapshot, write, name, sight, budget));
  const users = new NameUsers(snapshot, namespace, surroundings);
  const isReview = surroundings.request !== undefined || surroundings.hasEarlierValues === true;
  const moves = movesIn(write.changes.filter((change) => named.some((each) => each.change === change)));
  const temporary = named.filter(mayHaveTemporaryValues);
  const returns = temporary.map((each, at) => notesOfReturns(each, at < forecastsMax, surroundings));
  const mayMoveUnseen =
    named.some(({ variables }) =>
      variables.some(({ before, after }) => (before?.secret ?? false) !== (after?.secret ?? false)),
    ) &&
    sight === null &&
    write.changes.some(({ name }) => !canRead(name)) &&
    readMirrors(snapshot.tables, namespace).some(({ definition }) => definition.variables !== undefined);
  const warnings = limited([
    // A moved environment has the same variables as before.
    ...named
      .filter(({ change }) => !moves.some(({ to }) => to === change))
      .flatMap((each) => [...warningsOfValues(each, isReview), ...warningsOfRotations(each, users), ...warningsOfLinks(each)]),
    ...temporary.flatMap((each, at) => warningsOfReturns(each, returns[at]!, surroundings)),
    ...warningsOfDisabledValues(snapshot, named, users),
    ...warningsOfNames(snapshot, users, write, moves),
    ...write.changes
      .filter(({ name }) => canRead(name))
      .flatMap((change) => [
        ...warningsOfTargets(change, users, sight),
        ...warningsOfRefusals(change, write, users, { snapshot, sight, isReview }),
      ]),
    ...warningsOf('INCOMPLETE', '', mayMoveUnseen ? ['Variables of further environments can move between mirrors too.'] : []),
    ...warningsOf('INCOMPLETE', '', omissions),
  ]);
  return {
    moves: moves.flatMap((move) => compareMove(snapshot, sight, move)),
    notes: warnings.map(({ message }) => message),
    warnings,
    checked: true,
    hasTemporaryValues: temporary.length > 0,
    returns: returns
      .flat()
      .slice(0, returnNotesMax)
      .map(({ endMs, ...note }) => ({ ...note, endTime: timestampFromMs(endMs) })),
  };
}

/** Those that need a confirmation come first. */
function limited(all: readonly Warning[]): Warning[] {
  const warnings = [...new Map(all.map((each) => [each.message, each])).values()].toSorted(
    (a, b) => Number(b.needsConfirmation ?? false) - Number(a.needsConfirmation ?? false),
  );
  let characters = 0;
  const end = warnings.findIndex(({ message }, at) => at === warningsMax || (characters += message.length) > charactersMax);
  if (end < 0) return warnings;
  const message = `${warnings.length - end} further warnings are not shown.`;
  const { needsConfirmation = false } = warnings[end]!;
  return [...warnings.slice(0, end), { code: 'INCOMPLETE', environment: '', message, needsConfirmation }];
}
