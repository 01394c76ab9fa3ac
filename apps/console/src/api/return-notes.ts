import { timestampDate, timestampMs } from '@bufbuild/protobuf/wkt';
import { Code, ConnectError } from '@connectrpc/connect';
import type { TemporaryValue } from '@env-cli/wire/messages';

import { commandOf } from '../base/place.ts';
import { formatTime } from '../base/wording.ts';
import { readEnvironments } from './environments.ts';
import { problemOf } from './problem.ts';
import { readTemporaryValues } from './temporary-values.ts';

/** A temporary value ends within 30 days. */
const temporaryMsMax = 31 * 86_400_000;
/** A write to more environments lists all temporary values at once, and the cluster then foresees no obstacles. */
const singleListsMax = 16;

/** A variable with an expiry. `isCertain` is false if that may be no return, which a copy and the history do not show. */
type Return = Pick<TemporaryValue, 'environment' | 'variable' | 'endTime' | 'problem'> & { readonly isCertain: boolean };

/** Reads the temporary values before a write. The result returns the notes on the effect of the write after it. Neither rejects. */
export async function watchReturns(names: readonly string[], restored: readonly string[]): Promise<() => Promise<string[]>> {
  const unread = (error: unknown): string[] => [
    `Not checked, because the temporary values of ${names.join(', ')} could not be read: ${problemOf(error).message.replace(/\.$/, '')}. ` +
      `Run ${commandOf('request', 'list', ...(names.length === 1 ? names : []))} in the home region.`,
  ];
  const notesAfter = async (before: readonly Return[]): Promise<string[]> => {
    const after = new Map(
      (await readReturns([...new Set(before.map(({ environment }) => environment))])).map((each) => [keyOf(each), each]),
    );
    const brought = (await readExpiring(restored)).filter((each) => !after.has(keyOf(each)));
    return [
      ...before.map((each) => noteOf(each, after.get(keyOf(each)))),
      ...brought.map(
        (each) => `${subjectOf(each)} is back with its expiry, but without a return. If it was temporary, it now stays.`,
      ),
    ];
  };
  return await readReturns(names).then(
    (before) => () => notesAfter(before).catch(unread),
    (error: unknown) => () => Promise.resolve(unread(error)),
  );
}

function noteOf(earlier: Return, later: Return | undefined): string {
  const [subject, time] = [subjectOf(earlier), formatTime(timestampDate(earlier.endTime!))];
  if (later === undefined)
    return `The return of ${subject} on ${time} is cancelled${earlier.isCertain ? '' : ', if that expiry was one'}.`;
  if (later.problem !== '') return `${subject} cannot return on ${time}, because ${later.problem}.`;
  return `${subject} ${later.isCertain ? 'is still' : 'can be'} temporary until ${time}. To keep its value, remove its expiry.`;
}

async function readReturns(names: readonly string[]): Promise<Return[]> {
  const read = (scope: string): Promise<Return[]> =>
    readTemporaryValues(scope).then(
      (values) => values.filter(({ environment }) => names.includes(environment)).map((each) => ({ ...each, isCertain: true })),
      (error: unknown) => {
        // A member without this method has no temporary values.
        if (ConnectError.from(error).code === Code.Unimplemented) return [];
        if (problemOf(error).reason !== 'NOT_HOME') throw error;
        return readExpiring(scope === '' ? names : [scope]);
      },
    );
  return (await Promise.all((names.length > singleListsMax ? [''] : names).map(read))).flat();
}

async function readExpiring(names: readonly string[]): Promise<Return[]> {
  return (names.length === 0 ? [] : await readEnvironments(names)).flatMap(({ name: environment, variables }) =>
    [...variables.values()].flatMap(({ name: variable, origin, expireTime: endTime }) =>
      origin === undefined && endTime !== undefined && timestampMs(endTime) <= Date.now() + temporaryMsMax
        ? { environment, variable, endTime, problem: '', isCertain: false }
        : [],
    ),
  );
}

function subjectOf({ environment, variable }: Return): string {
  return `${variable} in ${environment}`;
}

function keyOf(value: Return): string {
  return `${subjectOf(value)} ${timestampMs(value.endTime!)}`;
}
