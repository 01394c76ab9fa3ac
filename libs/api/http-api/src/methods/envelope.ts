import { type Failure, refusal } from '../failure.ts';

/** In a stream of Connect, one byte of flags and four bytes of length precede each message. */
const prefixBytes = 5;
const endFlag = 2;

export function enveloped(message: Uint8Array, flags = 0): Buffer {
  const prefix = Buffer.alloc(prefixBytes, flags);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

export function endOfStream(error?: Failure): Buffer {
  return enveloped(Buffer.from(JSON.stringify({ error })), endFlag);
}

export function onlyMessageOf(body: Buffer): Buffer {
  if (body.length >= prefixBytes && body[0] === 0 && body.readUInt32BE(1) === body.length - prefixBytes)
    return body.subarray(prefixBytes);
  throw refusal(
    'MALFORMED_MESSAGE',
    'the body is not one message of a stream. Send a zero byte, the length in four bytes, and the message',
  );
}
