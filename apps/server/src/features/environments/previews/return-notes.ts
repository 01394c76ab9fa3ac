import { isInherited, refusalOfHome } from '@env-cli/environments';
import { ReturnEffect } from '@env-cli/wire';

import { problemOfReturn } from '../../../calls/errors/request-problems.ts';
import type { Surroundings } from './name-users.ts';
import { forecastReturns, revertsAt } from './return-forecast.ts';
import type { WrittenEnvironment } from './written-environment.ts';

/** A temporary value ends within 30 days. */
const temporaryMsMax = 30 * 86_400_000;

/** The fields of the message `ReturnNote`. */
export interface ReturnNote {
  readonly environment: string;
  readonly variable: string;
  readonly effect: ReturnEffect;
  readonly endMs: number;
  readonly certain: boolean;
  readonly problem: string;
}

/** A copy has only the expiry of a temporary value. */
export function mayHaveTemporaryValues(written: WrittenEnvironment): boolean {
  for (const environment of [written.before(), written.after()])
    for (const cursor = environment?.variables(); cursor?.next();) if (endsSoon(cursor.details?.expireMs)) return true;
  return false;
}

/** What a write means for the temporary values of an environment. A forecast of their returns needs further previews. */
export function notesOfReturns(written: WrittenEnvironment, forecasts: boolean, { federation }: Surroundings): ReturnNote[] {
  const { namespace, name: environment, snapshot, write } = written;
  const place = { namespace, environment };
  const note = (variable: string, effect: ReturnEffect, endMs: number, certain = true, problem = ''): ReturnNote => ({
    environment,
    variable,
    effect,
    endMs,
    certain,
    problem,
  });
  const later = new Map(revertsAt(write.tables, place).map(({ variable, endMs }) => [variable, endMs]));
  const obstacles =
    forecasts && later.size > 0 ? forecastReturns({ tables: write.tables, secrets: snapshot.secrets }, place) : null;
  const notes: ReturnNote[] = [];

  for (const { variable, endMs } of revertsAt(snapshot.tables, place)) {
    if (!later.has(variable)) notes.push(note(variable, ReturnEffect.CANCELLED, endMs));
    // A second temporary value moves the return, which needs no note.
    else if (later.get(variable) === endMs && !obstacles?.get(variable)) notes.push(note(variable, ReturnEffect.KEPT, endMs));
  }
  for (const [variable, obstacle] of obstacles ?? [])
    if (obstacle !== null)
      notes.push(note(variable, ReturnEffect.BLOCKED, later.get(variable)!, true, problemOfReturn(obstacle)));

  const isCopy = federation !== null && refusalOfHome(federation, namespace, environment) !== null;
  const changes = new Map(written.variables.map((change) => [change.name, change]));
  for (const cursor = isCopy ? written.before()?.variables() : undefined; cursor?.next();) {
    const endMs = cursor.details?.expireMs ?? 0;
    if (!endsSoon(endMs) || isInherited(cursor, environment)) continue;
    const { name } = cursor;
    const change = changes.get(name);
    const isKept = change === undefined || change.after?.details?.expireMs === endMs;
    // Only the home can cancel a return without a change that this copy foresees.
    if (isKept && write.body.options?.isPermanent && written.inputs.has(name)) continue;
    if (!later.has(name)) notes.push(note(name, isKept ? ReturnEffect.KEPT : ReturnEffect.CANCELLED, endMs, false));
  }

  for (const { name, after } of written.variables) {
    const endMs = after?.details?.expireMs ?? 0;
    if (after?.origin === '' && endsSoon(endMs) && !later.has(name)) notes.push(note(name, ReturnEffect.ABSENT, endMs, false));
  }
  return notes;
}

function endsSoon(expireMs = 0): boolean {
  return expireMs > 0 && expireMs <= Date.now() + temporaryMsMax;
}
