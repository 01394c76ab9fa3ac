import type { Term } from '@env-cli/raft';
import { type Forward, type ForwardReply, forwardRefusedCodes } from '@env-cli/replica';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

/** The minimum size of an encoded command. */
const commandBytesMin = 4;

/** The remaining time of a command is sent as a whole number of milliseconds. The maximum is about 50 days. */
const remainingMsMax = 2 ** 32 - 1;

/** Above the row limit of any entry. Larger numbers would not fit into the array. */
const rowsMax = 2 ** 32 - 1;

/**
 * Layout: {id, term, count; for each command its counter, remaining milliseconds, rows and length; then the bytes of all
 * commands}.
 */
export function encodeForward(forward: Forward, nowMs: number): Uint8Array {
  const { id, term, batch } = forward;
  const writer = new ByteWriter(batch.bytes.length + batch.counters.length * 24 + 32);
  writer.varint(id).varint(term).varint(batch.counters.length);
  let start = 0;
  for (const [place, end] of batch.ends.entries()) {
    const remainingMs = Math.min(remainingMsMax, Math.max(0, Math.floor(batch.deadlinesMs[place]! - nowMs)));
    writer
      .varint(batch.counters[place]!)
      .varint(remainingMs)
      .varint(batch.rows[place]!)
      .varint(end - start);
    start = end;
  }
  return writer.raw(batch.bytes).take();
}

/** Throws {@link MalformedBytes}. The commands are views of `bytes`. */
export function decodeForward(bytes: Uint8Array, nowMs: number, commandsMax: number): Forward {
  const reader = new ByteReader(bytes);
  const id = reader.varint();
  const term = reader.varint() as Term;
  const count = reader.varint();
  if (count > commandsMax || count * commandBytesMin > reader.remaining) {
    throw new MalformedBytes(`${count} commands in ${reader.remaining} bytes, with a maximum of ${commandsMax} commands`);
  }
  const counters = new Float64Array(count);
  const deadlinesMs = new Float64Array(count);
  const rows = new Uint32Array(count);
  const ends = new Uint32Array(count);
  let end = 0;
  for (let place = 0; place < count; place++) {
    counters[place] = reader.varint();
    deadlinesMs[place] = nowMs + Math.min(remainingMsMax, reader.varint());
    rows[place] = Math.min(rowsMax, reader.varint());
    end += reader.varint();
    if (end > bytes.length) throw new MalformedBytes('commands that are longer than their frame');
    ends[place] = end;
  }
  const commands = reader.raw(end);
  reader.end();
  return { id, term, batch: { counters, deadlinesMs, rows, ends, bytes: commands } };
}

export function encodeForwardReply({ id, accepted, code }: ForwardReply): Uint8Array {
  return new ByteWriter(32)
    .varint(id)
    .varint(accepted)
    .u8(code === null ? 0 : 1 + forwardRefusedCodes.indexOf(code))
    .take();
}

/** Throws {@link MalformedBytes}. */
export function decodeForwardReply(bytes: Uint8Array): ForwardReply {
  const reader = new ByteReader(bytes);
  const id = reader.varint();
  const accepted = reader.varint();
  const code = reader.u8();
  const refused = code === 0 ? null : forwardRefusedCodes[code - 1];
  if (refused === undefined) throw new MalformedBytes(`a reply to a forward with the unknown code ${code}`);
  reader.end();
  return { id, accepted, code: refused };
}
