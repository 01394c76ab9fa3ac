import { ByteReader, ByteWriter, type HoldCause, MalformedBytes, releasedHoldCauseIn, releasedKeyIn } from '@env-cli/support';

/**
 * The states of a delivery, from best to worst:
 *
 * - `SYNCED`: the target holds the revision.
 * - `PENDING`: the delivery is pending.
 * - `UNSYNCED`: the target differs, and the policy of the mirror accepts that.
 * - `BLOCKED_BY_POLICY`: a rule forbids the delivery: the key has another owner, the delete brake stopped it, or the target does
 *   not accept the name or the value.
 * - `SOURCE_ERROR`: the environment could not be read.
 * - `TARGET_ERROR`: the target refused or failed.
 * - `INTERNAL_ERROR`: a fault in env-cli.
 */
export const deliveryStates = [
  'SYNCED',
  'PENDING',
  'UNSYNCED',
  'BLOCKED_BY_POLICY',
  'SOURCE_ERROR',
  'TARGET_ERROR',
  'INTERNAL_ERROR',
] as const;

export type DeliveryState = (typeof deliveryStates)[number];

export interface Explanation {
  /** For a person, and without any value. */
  readonly reason: string;
  /** Set if code acts on this reason. */
  readonly cause?: HoldCause;
}

/** A state and its reason, without any value. For `SYNCED`, the reason is what the target does with the content, or empty. */
export interface StateWithReason extends Explanation {
  readonly state: DeliveryState;
}

/** The status of one variable at a target. */
export interface VariableStatus extends StateWithReason {
  readonly variable: string;
}

/** In a status, stands for a key that stays at the target, and whose variable the cluster does not know. */
export const namelessVariable = '';

/** The status of one environment at a target. */
export interface DeliveryStatus extends StateWithReason {
  /** For `UNSYNCED`: the key that the reason is about. */
  readonly heldKey?: string;
  /** Variables whose state differs from `others`, sorted by name. */
  readonly variables: readonly VariableStatus[];
  /** The state of all variables that are not listed. */
  readonly others: StateWithReason;
  /** Set in a report if the mirror delivered only this kind. The status then says nothing about the other variables. */
  readonly choice?: 'secret' | 'plain';
}

/** All variables are delivered. */
export const synced: DeliveryStatus = {
  state: 'SYNCED',
  reason: '',
  variables: [],
  others: { state: 'SYNCED', reason: '' },
};

/** A status in which all variables have the same state. */
export function statusOfAll(state: DeliveryState, reason: string): DeliveryStatus {
  return { state, reason, variables: [], others: { state, reason } };
}

export function worse(a: DeliveryState, b: DeliveryState): DeliveryState {
  return deliveryStates.indexOf(a) >= deliveryStates.indexOf(b) ? a : b;
}

/** Maximum size of a stored status in bytes. It contains only the number of the variables that exceed this size. */
const statusBytesMax = 48 * 1024;

/** Maximum length of a stored reason in characters. Messages of targets can be long. */
const reasonCharactersMax = 500;

/** Stored statuses can also have format 1, which lacks the causes and the held key. */
const statusFormat = 2;

/** The index is stored. */
const causes = [
  undefined,
  'disabled',
  'newer',
  'removed',
  'derived',
  'outranked-delivery',
  'outranked-withdrawal',
  'hidden',
  'hidden-drift',
] as const;

const choices = ['secret', 'plain'] as const;

/** Encodes a status in at most 48 KiB. The index of a choice is the last byte. */
export function encodeStatus(status: DeliveryStatus): Uint8Array {
  const start = writeState(writeState(new ByteWriter().u8(statusFormat), status), status.others);
  const head = start.text(status.heldKey ?? '').take();
  const listed: Uint8Array[] = [];
  let remainingBytes = statusBytesMax - head.length;
  for (const variable of status.variables) {
    const bytes = writeState(new ByteWriter().text(variable.variable), variable).take();
    remainingBytes -= bytes.length;
    if (remainingBytes < 0) break;
    listed.push(bytes);
  }
  const writer = new ByteWriter()
    .raw(head)
    .varint(listed.length)
    .varint(status.variables.length - listed.length);
  for (const bytes of listed) writer.raw(bytes);
  if (status.choice !== undefined) writer.u8(choices.indexOf(status.choice));
  return writer.take();
}

export function decodeStatus(bytes: Uint8Array): DeliveryStatus {
  const reader = new ByteReader(bytes);
  const format = reader.u8();
  if (format !== 1 && format !== 2) throw new MalformedBytes('an unknown format of a status');
  const whole = readState(reader, format);
  const others = readState(reader, format);
  const heldKey = format === 2 ? reader.text() : whole.state === 'UNSYNCED' ? releasedKeyIn(whole.reason) : undefined;
  const listed = reader.varint();
  const unlisted = reader.varint();
  const variables: VariableStatus[] = [];
  for (let i = 0; i < listed; i++) variables.push({ variable: reader.text(), ...readState(reader, format) });
  const choice = reader.position < bytes.length ? { choice: readChoice(reader) } : {};
  reader.end();
  const status = { ...whole, ...(heldKey && { heldKey }), variables, others, ...choice };
  if (unlisted === 0) return status;
  // The names of the omitted variables are unknown, so no variable outside of the list can count as delivered.
  return { ...status, others: { ...whole, reason: `${whole.reason} (and ${unlisted} more variables)` } };
}

function readChoice(reader: ByteReader): (typeof choices)[number] {
  const choice = choices[reader.u8()];
  if (choice === undefined) throw new MalformedBytes('an unknown choice of variables');
  return choice;
}

function writeState(writer: ByteWriter, { state, reason, cause }: StateWithReason): ByteWriter {
  return writer.u8(deliveryStates.indexOf(state)).text(reason.slice(0, reasonCharactersMax)).u8(causes.indexOf(cause));
}

function readState(reader: ByteReader, format: 1 | 2): StateWithReason {
  const state = deliveryStates[reader.u8()];
  if (state === undefined) throw new MalformedBytes('an unknown delivery state');
  const reason = reader.text();
  // A cause of a later version counts as none.
  const cause = format === 1 ? releasedHoldCauseIn(reason) : causes[reader.u8()];
  return { state, reason, ...(cause && { cause }) };
}

/** Whether a status reports a fault, and not a policy or a wait. */
export function isError({ state }: Pick<DeliveryStatus, 'state'>): boolean {
  return state === 'SOURCE_ERROR' || state === 'TARGET_ERROR' || state === 'INTERNAL_ERROR';
}
