import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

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

/** A state and its reason, without any value. For `SYNCED`, the reason is what the target does with the content, or empty. */
export interface StateWithReason {
  readonly state: DeliveryState;
  readonly reason: string;
}

/** The status of one variable at a target. */
export interface VariableStatus extends StateWithReason {
  readonly variable: string;
}

/** In a status, stands for a key that stays at the target, and whose variable the cluster does not know. */
export const namelessVariable = '';

/** The status of one environment at a target. */
export interface DeliveryStatus extends StateWithReason {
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

const formatNumber = 1;

const choices = ['secret', 'plain'] as const;

/** Encodes a status in at most 48 KiB. The index of a choice is the last byte. Only mirrors of feature level 6 have one. */
export function encodeStatus(status: DeliveryStatus): Uint8Array {
  const head = writeState(writeState(new ByteWriter().u8(formatNumber), status), status.others).take();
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
  if (reader.u8() !== formatNumber) throw new MalformedBytes('an unknown format of a status');
  const { state, reason } = readState(reader);
  const others = readState(reader);
  const listed = reader.varint();
  const unlisted = reader.varint();
  const variables: VariableStatus[] = [];
  for (let i = 0; i < listed; i++) variables.push({ variable: reader.text(), ...readState(reader) });
  const choice = reader.position < bytes.length ? { choice: readChoice(reader) } : {};
  reader.end();
  if (unlisted === 0) return { state, reason, variables, others, ...choice };
  // The names of the omitted variables are unknown, so no variable outside of the list can count as delivered.
  return { state, reason, variables, others: { state, reason: `${reason} (and ${unlisted} more variables)` }, ...choice };
}

function readChoice(reader: ByteReader): (typeof choices)[number] {
  const choice = choices[reader.u8()];
  if (choice === undefined) throw new MalformedBytes('an unknown choice of variables');
  return choice;
}

function writeState(writer: ByteWriter, { state, reason }: StateWithReason): ByteWriter {
  return writer.u8(deliveryStates.indexOf(state)).text(reason.slice(0, reasonCharactersMax));
}

function readState(reader: ByteReader): StateWithReason {
  const state = deliveryStates[reader.u8()];
  if (state === undefined) throw new MalformedBytes('an unknown delivery state');
  return { state, reason: reader.text() };
}
