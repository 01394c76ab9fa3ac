import type { ReturnNote, Warning, WriteAnswer } from '@env-cli/client';
import { unreachable } from '@env-cli/support';

import { type Invocation, withClient } from '../invocation.ts';
import { printMessage } from '../output/io.ts';
import { proposedCommand } from '../output/proposed-commands.ts';
import { formatTime, oneLine } from '../output/text.ts';

const codeByEffect = {
  kept: 'STILL_TEMPORARY',
  cancelled: 'RETURN_CANCELLED',
  blocked: 'RETURN_BLOCKED',
  absent: 'RETURN_MISSING',
};

/** These notes get no line. They stay in their response, because it is also printed as data. */
const omitted = new WeakSet<ReturnNote>();

/** After the warnings of a member, only an effect that it has not foreseen is worth a line. */
export function omitWarnedReturns(notes: WriteAnswer['returns'], warnings: readonly Warning[]): void {
  for (const note of notes ?? []) {
    if (note.effect === 'unknown') continue;
    const same = warnings.filter(
      ({ code, environment }) => code === codeByEffect[note.effect] && environment === note.environment,
    );
    if ((note.effect === 'kept' && note.isCertain) || same.some(({ variables }) => variables.includes(note.variable)))
      omitted.add(note);
  }
}

/** Prints what a write means for temporary values, also beside data output. Variables that return together share a line. */
export async function printReturnNotes(invocation: Invocation, notes: WriteAnswer['returns'], isDone: boolean): Promise<void> {
  const { io, settings } = invocation;
  const groups = new Map<string, ReturnNote[]>();
  for (const note of notes ?? []) {
    if (note.effect === 'unknown') {
      const { environment, problem } = note;
      const command = proposedCommand(settings.namespace, 'request', 'list', environment);
      const line = `Not checked, because the temporary values of ${environment} could not be read: ${problem}. Run ${command} in its home region.`;
      await printMessage(io, oneLine(line));
      continue;
    }
    if (omitted.has(note)) continue;
    const key = JSON.stringify({ ...note, variable: '' });
    groups.set(key, [...(groups.get(key) ?? []), note]);
  }
  for (const group of groups.values()) {
    const { effect, environment } = group[0]!;
    const needsRequest = effect === 'kept' && !isDone && (await isProtected(invocation, environment));
    await printMessage(io, oneLine(formatNotes(group, settings.namespace, { isDone, needsRequest })));
  }
}

/** False after a failed read, which must not fail the command. */
function isProtected(invocation: Invocation, environment: string): Promise<boolean> {
  return withClient(invocation, async ({ protections }) => {
    for await (const page of protections.list({ environment }).pages()) return page.items.length > 0;
    return false;
  }).catch(() => false);
}

function formatNotes(
  group: readonly ReturnNote[],
  namespace: string,
  { isDone, needsRequest }: Record<'isDone' | 'needsRequest', boolean>,
): string {
  const { environment, effect, endTime, isCertain, problem } = group[0]!;
  const names = group.map(({ variable }) => variable);
  const [subject, time] = [`${names.join(', ')} in ${environment}`, formatTime(endTime)];
  const keep = `To make the present value permanent, run ${keepCommand(namespace, environment, names, needsRequest)}.`;
  switch (effect) {
    case 'kept':
      return isCertain
        ? `Still temporary: ${subject}. The earlier definition returns at ${time}. ${keep}`
        : `Possibly temporary until ${time}, which only the home region knows: ${subject}. ${keep}`;
    case 'blocked': {
      const advice =
        names.length === 1
          ? 'Remove the cause, or set the value that you want.'
          : 'They return together. Remove the cause, or set the value that must stay, so that the others return.';
      return `Warning: ${subject} cannot return at ${time}, because ${problem}. ${advice}`;
    }
    case 'cancelled': {
      const verb = isDone ? 'has cancelled' : 'would cancel';
      return `The write ${verb} the return of ${subject} at ${time}${isCertain ? '' : ', if that expiry was one'}.`;
    }
    case 'absent':
      return `The write ${isDone ? 'has brought' : 'would bring'} ${subject} back with the expiry ${time}, but without a return. If that value was temporary, it stays until you set another one.`;
    default:
      return unreachable(effect);
  }
}

export function keepCommand(namespace: string, environment: string, variables: readonly string[], needsRequest = false): string {
  return proposedCommand(
    namespace,
    'mark',
    environment,
    ...variables,
    '--expires',
    'never',
    ...(needsRequest ? ['--request'] : []),
  );
}
