import type { WriteOptions } from '../calls/options.ts';
import type { Change } from '../environments/change.ts';
import type { WriteAnswer } from '../environments/environment-calls.ts';
import type { Environment, Variable } from '../environments/environment.ts';
import type { Operation, Updates } from '../environments/operation.ts';
import type { EnvCliError } from '../errors/error.ts';
import type { ReturnNote, UnreadReturns } from './return-note.ts';
import { possibleReturns, readMasked, readReturns, type Return, type ReturnReaders } from './return-reads.ts';

type Update = Updates[string];

interface Sender {
  /** The limit of the write. */
  readonly timeoutMs: number;
  readonly send: (operations: readonly Operation[], options: WriteOptions) => Promise<WriteAnswer>;
}

/** The refusals of `permanent` by a cluster or a home of version 0.5.0, or below feature level 6. */
const earlierReasons: readonly string[] = ['FEATURE_LEVEL_TOO_LOW', 'UNKNOWN_FIELD'];

/** A return that is later than this was refused. */
const returnMsMax = 5_000;

/** The part of the timeout that each read can take. */
const readShare = 0.5;
/** A timer can fire a little before its time. */
const timerSlackMs = 5;

/**
 * Sends a write with the option `returns`. It reads the temporary values before, and again afterwards only if there were any.
 * No failed read fails the write.
 */
export async function notedWrite(
  readers: ReturnReaders,
  given: readonly Operation[],
  { returns: mode, ...options }: WriteOptions,
  { timeoutMs, send }: Sender,
): Promise<WriteAnswer> {
  const { namespace, signal, temporaryMs } = options;
  const call = { ...(namespace !== undefined && { namespace }), ...(signal && { signal }), timeoutMs: timeoutMs * readShare };
  const created = new Set(given.filter(({ kind }) => kind === 'create').map(({ environment }) => environment));
  const existing = namesOf(given.filter(({ environment }) => !created.has(environment)));
  const cancels = mode === 'cancel' && temporaryMs === undefined;
  const unread = new Map<string, UnreadReturns>();
  const noteUnread = (names: readonly string[], { message: problem }: Error): never[] => {
    for (const environment of names) unread.set(environment, { environment, effect: 'unknown', problem });
    return [];
  };
  const readEndMs = performance.now() + call.timeoutMs - timerSlackMs;
  const before = await readReturns(readers, existing, call).catch((error: EnvCliError) => {
    // The client has given up on all members before the limit of the read, and would do the same for the write.
    if (error.reason === 'UNREACHABLE' && performance.now() < readEndMs) throw error;
    return noteUnread(existing, error);
  });
  const restored = namesOf(given.filter(({ kind }) => kind === 'restore' || mode === 'restore'));
  if (before.length + restored.length + unread.size === 0) return await send(given, options);

  const named = before.filter((each) => updateOf(given, each) !== undefined);
  const known = named.filter(({ isCertain }) => isCertain);
  let operations = given;
  if (cancels) operations = withUpdates(given, known, withoutExpiry);
  else if (temporaryMs === undefined) {
    const marked = named.filter((each) => declaresMark(updateOf(given, each)!));
    // Without the present values, the write can cancel a return. Its notes then say so.
    const present = await readMasked(readers, namesOf(marked), call).catch(() => []);
    operations = withUpdates(given, marked, (update, place) => carried(update, variableAt(present, place)));
  }
  // Only the home knows which of the other expiries are returns.
  let isPermanent = cancels && (known.length < named.length || unread.size > 0);
  const answer = await send(operations, { ...options, ...(isPermanent && { permanent: true }) }).catch((error: EnvCliError) => {
    if (!isPermanent || !earlierReasons.includes(error.reason)) throw error;
    isPermanent = false;
    return send(operations, options);
  });

  // A second temporary value moves the return.
  const watched = temporaryMs === undefined ? before : before.filter((each) => !named.includes(each));
  const effects = async (): Promise<ReturnNote[]> => {
    const isSubmitted = !options.dryRun && (options.request || options.at !== undefined);
    const { preview } = isSubmitted ? await send(operations, { ...options, dryRun: true }) : answer;
    if (preview !== undefined) return notesOfPreview(watched, preview.changes, restored);
    const after = await readReturns(readers, namesOf(before), call, (error) => {
      throw error;
    });
    const present = answer.changed ? await readMasked(readers, restored, call) : [];
    const brought = present.flatMap(({ name, variables }) =>
      possibleReturns(
        name,
        variables.filter(({ modifyRevision }) => modifyRevision >= answer.revision),
      ),
    );
    return notesOf(watched, after, brought);
  };
  // The write is done, so a failed read must not reject.
  const notes =
    unread.size > 0 ? [] : await effects().catch((error: Error) => noteUnread([...namesOf(before), ...restored], error));
  const shown = notes.flatMap((note) => {
    if (!isPermanent || note.isCertain || updateOf(given, note) === undefined) return note;
    return note.effect === 'kept' ? [] : note;
  });
  const returns = [...shown, ...unread.values()];
  return returns.length === 0 ? answer : { ...answer, returns };
}

function notesOf(before: readonly Return[], after: readonly Return[], brought: readonly Return[]): ReturnNote[] {
  const remaining = new Map(after.map((each) => [keyOf(each), each]));
  return [
    ...before.flatMap((earlier): ReturnNote[] => {
      const later = remaining.get(keyOf(earlier));
      if (later !== undefined) return [{ ...later, effect: later.problem === '' ? 'kept' : 'blocked' }];
      // The leader can have ended the value meanwhile.
      const overdueMs = Date.now() - earlier.endTime.getTime();
      return earlier.isCertain && overdueMs >= 0 && overdueMs < returnMsMax ? [] : [{ ...earlier, effect: 'cancelled' }];
    }),
    ...brought.filter((each) => !remaining.has(keyOf(each))).map((each) => ({ ...each, effect: 'absent' as const })),
  ];
}

function notesOfPreview(before: readonly Return[], changes: readonly Change[], restored: readonly string[]): ReturnNote[] {
  const ended = new Set<string>();
  for (const { environment, variables } of changes)
    for (const { name, before: one, after: other } of variables) {
      const isSame = one?.value === other?.value || one?.secret !== other?.secret;
      if (!isSame || one?.expireTime?.getTime() !== other?.expireTime?.getTime()) ended.add(`${environment} ${name}`);
    }
  const brought = changes
    .filter(({ environment }) => restored.includes(environment))
    .flatMap(({ environment, variables }) =>
      possibleReturns(
        environment,
        variables.flatMap(({ after }) => after ?? []),
      ),
    );
  return notesOf(
    before,
    before.filter(({ environment, variable }) => !ended.has(`${environment} ${variable}`)),
    brought,
  );
}

function keyOf({ environment, variable, endTime }: Return): string {
  return `${environment} ${variable} ${endTime.getTime()}`;
}

function namesOf(parts: readonly { readonly environment: string }[]): string[] {
  return [...new Set(parts.map(({ environment }) => environment))];
}

function updateOf(operations: readonly Operation[], { environment, variable }: Return): Update | undefined {
  for (const each of operations)
    if (
      (each.kind === 'set' || each.kind === 'replace') &&
      each.environment === environment &&
      Object.hasOwn(each.variables, variable)
    )
      return each.variables[variable];
  return undefined;
}

function withUpdates(
  operations: readonly Operation[],
  places: readonly Return[],
  map: (update: Update, place: Return) => Update,
): Operation[] {
  return operations.map((operation) => {
    if (operation.kind !== 'set' && operation.kind !== 'replace') return operation;
    const entries = places
      .filter((place) => updateOf([operation], place) !== undefined)
      .map((place) => [place.variable, map(operation.variables[place.variable]!, place)] as const);
    return { ...operation, variables: { ...operation.variables, ...Object.fromEntries(entries) } };
  });
}

function withoutExpiry(update: Update): Update {
  return typeof update === 'string' ? { value: update, expireTime: null } : { ...update, expireTime: update.expireTime ?? null };
}

function declaresMark(update: Update): boolean {
  return typeof update === 'object' && update.value !== undefined && update.secret !== undefined;
}

function variableAt(environments: readonly Environment[], { environment, variable }: Return): Variable | undefined {
  return environments.find(({ name }) => name === environment)?.variables.find(({ name }) => name === variable);
}

/** A declared mark can store the present value in another form. The cluster would take it for a new value, and cancel the return. */
function carried(update: Update, present: Variable | undefined): Update {
  if (typeof update === 'string' || present === undefined || present.secret || present.template || update.value !== present.value)
    return update;
  const { secret, type, comment, expireTime } = update;
  // A mark that is removed and a type need the right `reveal`, so they are sent only if they change.
  return {
    keepValue: true,
    ...(secret && { secret }),
    ...(type !== undefined && type !== present.type && { type }),
    ...('removesType' in update && present.type !== null && { removesType: true }),
    ...(comment !== undefined && { comment }),
    ...(expireTime !== undefined && { expireTime }),
  };
}
