import { formatTime } from '@env-cli/support';
import { ReturnEffect } from '@env-cli/wire';

import type { Surroundings } from './name-users.ts';
import type { ReturnNote } from './return-notes.ts';
import { aboutVariables, listed, type Warning } from './warning.ts';
import type { WrittenEnvironment } from './written-environment.ts';

/** The notes about the temporary values of an environment that the author may not expect, as warnings. */
export function warningsOfReturns(
  written: WrittenEnvironment,
  notes: readonly ReturnNote[],
  { hasEarlierValues = false }: Surroundings,
): Warning[] {
  const { name: environment, inputs, restoredRevision } = written;
  const isRestore = restoredRevision !== undefined;
  const having = (wanted: ReturnEffect): ReturnNote[] => notes.filter(({ effect }) => effect === wanted);
  const cancelled = having(ReturnEffect.CANCELLED);
  const doubtful = namesOf(cancelled.filter(({ certain, variable }) => !certain && !inputs.has(variable)));
  const kept = having(ReturnEffect.KEPT).filter(({ certain, variable }) => certain && (isRestore || inputs.has(variable)));
  const brought = namesOf(having(ReturnEffect.ABSENT)).filter((name) => (inputs.has(name) ? hasEarlierValues : isRestore));
  return [
    ...aboutVariables({
      code: 'RETURN_CANCELLED',
      environment,
      variables: doubtful,
      message: `If these are temporary in ${environment}, which only its home region knows, they would no longer return: ${listed(doubtful)}.`,
    }),
    ...byTime(cancelled.filter(({ certain }) => certain)).map(([time, variables]): Warning => {
      const message = `These are temporary in ${environment}, and would no longer return at ${time}: ${listed(variables)}.`;
      return { code: 'RETURN_CANCELLED', environment, variables, message };
    }),
    ...byTime(kept).map(([time, variables]): Warning => {
      const command = written.command('mark', environment, [...variables, '--expires', 'never']);
      const message = `Still temporary: ${listed(variables)} in ${environment}. The earlier definition returns at ${time}. To make the present value permanent, run '${command}'.`;
      return { code: 'STILL_TEMPORARY', environment, variables, message, command };
    }),
    ...having(ReturnEffect.BLOCKED).map(({ variable, problem }): Warning => {
      const message = `${variable} in ${environment} is temporary, and could not return, because ${problem}.`;
      return { code: 'RETURN_BLOCKED', environment, variables: [variable], message };
    }),
    ...aboutVariables({
      code: 'RETURN_MISSING',
      environment,
      variables: brought,
      message: `The write brings ${listed(brought)} in ${environment} back with an expiry, but without a return. If that value was temporary, it stays until you set another one.`,
    }),
  ];
}

const namesOf = (notes: readonly ReturnNote[]): string[] => notes.map(({ variable }) => variable);

function byTime(notes: readonly ReturnNote[]): [time: string, variables: string[]][] {
  return [...Map.groupBy(notes, ({ endMs }) => endMs)].map(([endMs, group]) => [formatTime(new Date(endMs)), namesOf(group)]);
}
