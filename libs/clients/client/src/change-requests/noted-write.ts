import type { ReadOptions, WriteOptions } from '../calls/options.ts';
import type { WriteAnswer } from '../environments/environment-calls.ts';
import type { Environment, Variable } from '../environments/environment.ts';
import type { Operation, Updates } from '../environments/operation.ts';
import type { EnvCliError } from '../errors/error.ts';

type Update = Updates[string];

export interface EnvironmentReader {
  batchGet(names: readonly string[], options: ReadOptions): Promise<{ readonly environments: readonly Environment[] }>;
}

interface Sender {
  /** The limit of the write. */
  readonly timeoutMs: number;
  readonly reader: EnvironmentReader;
  /** Its result has the member's notes in `returns`. */
  readonly preview: (operations: readonly Operation[], options: WriteOptions) => Promise<WriteAnswer>;
  readonly send: (operations: readonly Operation[], options: WriteOptions) => Promise<WriteAnswer>;
}

/** The part of the timeout that each call before the write can take. */
const previewShare = 0.5;
/** A timer can fire a little before its time. */
const timerSlackMs = 5;
/** After these errors, the write can succeed. Otherwise it gets the same refusal as its preview. */
const outageCodes: readonly string[] = ['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'CANCELLED', 'RESOURCE_EXHAUSTED'];

/** Sends a write with the option `returns`. A member tries it first, and reports what it means for temporary values. */
export async function notedWrite(
  given: readonly Operation[],
  { returns: mode, ...givenOptions }: WriteOptions,
  { timeoutMs, reader, preview, send }: Sender,
): Promise<WriteAnswer> {
  const isDry = givenOptions.dryRun === true || givenOptions.warningsOnly === true;
  const previewMs = timeoutMs * previewShare;
  const tryOptions = isDry ? {} : { warningsOnly: true, timeoutMs: previewMs };
  const cancels = mode === 'cancel' && givenOptions.temporaryMs === undefined;
  const previewEndMs = performance.now() + previewMs - timerSlackMs;
  let [operations, options] = [given, givenOptions];
  let notes: NonNullable<WriteAnswer['returns']> = [];
  let tried: WriteAnswer | undefined;
  try {
    tried = await preview(operations, { ...options, ...tryOptions });
    if (tried.preview?.hasTemporaryValues && options.temporaryMs === undefined) {
      if (cancels) options = { ...options, permanent: true };
      else operations = await keepingReturns(given, reader, { ...options, timeoutMs: previewMs });
      if (cancels || operations !== given) tried = await preview(operations, { ...options, ...tryOptions });
    }
    const restores = (environment: string): boolean =>
      mode === 'restore' || given.some((each) => each.kind === 'restore' && each.environment === environment);
    notes = (tried.returns ?? []).filter(({ effect, environment }) => effect !== 'absent' || restores(environment));
  } catch (error) {
    const { code, reason, message: problem } = error as EnvCliError;
    // The write would wait for the same members again, or cause a second record of the denial.
    if (isDry || reason === 'ACCESS_DENIED' || (reason === 'UNREACHABLE' && performance.now() < previewEndMs)) throw error;
    if (outageCodes.includes(code)) notes = namesOf(given).map((environment) => ({ environment, effect: 'unknown', problem }));
    if (cancels) options = { ...options, permanent: true };
  }
  const { returns: _all, ...answer } = isDry ? tried! : await send(operations, options);
  return notes.length === 0 ? answer : { ...answer, returns: notes };
}

function namesOf(parts: readonly { readonly environment: string }[]): string[] {
  return [...new Set(parts.map(({ environment }) => environment))];
}

/** Replaces the updates that give a temporary variable its present value with a mark. Returns `operations` itself if there are none. */
async function keepingReturns(
  operations: readonly Operation[],
  reader: EnvironmentReader,
  { namespace, signal, timeoutMs }: WriteOptions & { readonly timeoutMs: number },
): Promise<readonly Operation[]> {
  const names = namesOf(operations.filter((each) => setsValues(each) && Object.values(each.variables).some(declaresMark)));
  if (names.length === 0) return operations;
  const call = { ...(namespace !== undefined && { namespace }), ...(signal && { signal }), timeoutMs };
  // Without the present values, the write can cancel a return. Its notes then say so.
  const present = await reader.batchGet(names, { ...call, consistency: 'strong', view: 'masked' }).catch(() => null);
  if (present === null) return operations;
  return operations.map((operation) => {
    if (!setsValues(operation)) return operation;
    const variables = present.environments.find(({ name }) => name === operation.environment)?.variables ?? [];
    // Each temporary variable has an expiry.
    const entries = variables
      .filter(({ name, expireTime }) => expireTime && declaresMark(operation.variables[name]))
      .map((variable) => [variable.name, carried(operation.variables[variable.name]!, variable)] as const);
    return { ...operation, variables: { ...operation.variables, ...Object.fromEntries(entries) } };
  });
}

function setsValues(operation: Operation): operation is Extract<Operation, { readonly kind: 'set' | 'replace' }> {
  return operation.kind === 'set' || operation.kind === 'replace';
}

function declaresMark(update: Update | undefined): boolean {
  return typeof update === 'object' && update.value !== undefined && update.secret !== undefined;
}

/** A declared mark can store the present value in another form. The cluster would take it for a new value, and cancel the return. */
function carried(update: Update, present: Variable): Update {
  if (typeof update === 'string' || present.secret || present.template || update.value !== present.value) return update;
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
