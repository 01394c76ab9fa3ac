import type { Index, PeerMessage, Term } from '@env-cli/raft';
import type { Forward } from '@env-cli/replica';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';
import { expect } from '@jest/globals';
import * as fc from 'fast-check';

import { fuzz, mutated } from '../../../../test/support/fuzz.ts';
import { readConsumptionReport } from './consumption-reporter.ts';
import { writeDiskClaims } from './disk-claims-bytes.ts';
import { decodeForward, decodeForwardReply, encodeForward, encodeForwardReply } from './forward-bytes.ts';
import { FrameReader } from './frames.ts';
import { decodeHello, decodeHelloReply, encodeHello, encodeHelloReply } from './hello-bytes.ts';
import { readPeerMessage, writePeerMessage } from './peer-message.ts';
import { frameBytesMax } from './peers-service.ts';
import { decodePart, decodeReply, encodePart, encodeReply } from './snapshot-bytes.ts';
import { heartbeat, RecordingHost } from './testing/recording-host.ts';

/** Defines the test for one kind of message. Its decoder must throw nothing but `MalformedBytes`, because any other error stops a member. */
function fuzzCodec<T>(
  name: string,
  encode: (value: T) => Uint8Array,
  decode: (bytes: Uint8Array) => T,
  samples: readonly T[],
): void {
  const inputs = fc.oneof({ arbitrary: mutated(fc.constantFrom(...samples.map(encode))), weight: 9 }, fc.uint8Array());
  fuzz(`${name} with any bytes is refused as malformed, or can be sent again with the same meaning`, inputs, (bytes) => {
    let decoded: T;
    try {
      decoded = decode(new Uint8Array(bytes));
    } catch (error) {
      if (error instanceof MalformedBytes) return;
      throw error;
    }
    expect(decode(encode(decoded))).toEqual(decoded);
  });
}

const term = 5 as Term;
const index = 300 as Index;
const data = Uint8Array.of(1, 2, 3);
const hello = new RecordingHost(1).hello(2);
const entries = [301, 302].map((at) => ({ index: at as Index, term, kind: 'command' as const, data }));
const snapshot = { kind: 'snapshot', term, index, indexTerm: term } as const;

fuzzCodec<readonly PeerMessage[]>(
  'a frame of Raft messages',
  (messages) => {
    const writer = new ByteWriter();
    for (const message of messages) writePeerMessage(writer, message);
    return writer.take();
  },
  (bytes) => {
    const messages: PeerMessage[] = [];
    for (const reader = new ByteReader(bytes); reader.remaining > 0;) messages.push(readPeerMessage(reader));
    return messages;
  },
  [
    [{ kind: 'append', term, previousIndex: index, previousTerm: term, commit: index, entries }, heartbeat(1)],
    [{ kind: 'vote-request', term, lastIndex: index, lastTerm: term, transfer: true }, snapshot],
  ],
);

fuzzCodec('a hello', encodeHello, decodeHello, [hello]);

fuzzCodec('a reply to a hello', encodeHelloReply, decodeHelloReply, [
  { welcome: { hello, firstEntry: data } },
  { refusal: { code: 'older-disk', message: 'why' } },
]);

const batch = {
  counters: Float64Array.of(7, 8),
  deadlinesMs: Float64Array.of(900, 2 ** 31),
  rows: Uint32Array.of(3, 200),
  ends: Uint32Array.of(1, 3),
  bytes: data,
};

fuzzCodec<Forward>(
  'a forwarded batch',
  (forward) => encodeForward(forward, 0),
  (bytes) => decodeForward(bytes, 0, 256),
  [{ id: 1, term, batch }],
);

fuzzCodec('a reply to a forwarded batch', encodeForwardReply, decodeForwardReply, [{ id: 300, accepted: 2, code: null }]);

fuzzCodec('a part of a snapshot', encodePart, decodePart, [
  { kind: 'offer', offer: { header: snapshot, id: new Uint8Array(16), sizeBytes: 2 ** 33 } },
  { kind: 'chunk', offset: 4_096, bytes: data },
  { kind: 'unavailable', problem: 'why' },
]);

fuzzCodec('a reply to a snapshot', encodeReply, decodeReply, [
  { kind: 'have', offset: 4_096 },
  { kind: 'refused', problem: 'why' },
  { kind: 'want', indexMin: index },
]);

fuzzCodec(
  'a report of consumed bytes',
  (report) =>
    writeDiskClaims(new ByteWriter().u64(report.consumedBytes), report.diskClaims).u8(Number(report.awaitsCommits)).take(),
  (bytes) => readConsumptionReport(new ByteReader(bytes)),
  [{ consumedBytes: 2 ** 33, diskClaims: hello.found, awaitsCommits: false }],
);

/** The frames of a complete stream, in hexadecimal digits. */
function expectedFramesOf(stream: Buffer): string[] {
  const frames: string[] = [];
  for (let at = 0; at < stream.length;) {
    if (stream[at] !== 0) return [...frames, 'malformed'];
    // The first bytes of a length can already exceed the limit.
    const length = stream.subarray(at + 1, at + 5).reduce((sum, byte) => sum * 256 + byte, 0);
    if (length > frameBytesMax) return [...frames, 'malformed'];
    at += 5 + length;
    if (at <= stream.length) frames.push(stream.toString('hex', at - length, at));
  }
  return frames;
}

const streams = fc
  .array(fc.uint8Array())
  .map((frames) => Buffer.concat(frames.flatMap((frame) => [Uint8Array.of(0, 0, 0, 0, frame.length), frame])));

fuzz(
  'a stream with any bytes gives the same frames, however it is split into chunks',
  fc.tuple(mutated(streams), fc.infiniteStream(fc.nat(12))),
  ([stream, lengths]) => {
    const frames: string[] = [];
    const reader = new FrameReader((frame) => frames.push(Buffer.from(frame).toString('hex')));
    try {
      for (let at = 0; at < stream.length;) reader.add(stream.subarray(at, (at += 1 + (lengths.next().value as number))));
    } catch (error) {
      if (!(error instanceof MalformedBytes)) throw error;
      frames.push('malformed');
    }
    expect(frames).toEqual(expectedFramesOf(stream));
  },
);
