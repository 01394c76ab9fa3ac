import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { refusedOf } from '../../calls/errors/region-refusal.ts';
import { rpcStatusOf } from '../../calls/errors/status.ts';
import { errorIn, frameOf, messageBytesMax, messagesIn } from './frames.ts';

function read(chunks: readonly Buffer[]): Promise<unknown[]> {
  return Readable.from(messagesIn(Readable.from(chunks))).toArray();
}

test('messages arrive unchanged wherever their bytes are divided', async () => {
  const messages = [{ value: 'ä€' }, [], 'last'];
  const bytes = Buffer.concat(messages.map(frameOf));
  for (let at = 0; at <= bytes.length; at++) expect(await read([bytes.subarray(0, at), bytes.subarray(at)])).toEqual(messages);
});

test('a message above the limit is not sent, and is refused by its length alone', async () => {
  expect(() => frameOf('a'.repeat(messageBytesMax))).toThrow('exceeds the limit of 33554432 bytes');
  await expect(read([Buffer.from([2, 0, 0, 1])])).rejects.toThrow('exceeds the limit');
});

test('the error for invalid JSON does not quote it', async () => {
  await expect(read([Buffer.from('\0\0\0\u0006secret')])).rejects.toThrow(/^a message between regions is not valid JSON$/);
});

test('an error of a later version is a rejection without control characters', () => {
  expect(errorIn({ kind: 'error', code: 'new', message: 'a\nb' })).toMatchObject({ code: 'rejected', message: 'a b' });
});

test.each([
  ['says so', 'wait a moment', true, true],
  ['says that it has none', 'the region "a. b" is unknown', false, false],
])('a refusal gets the usual next step unless the message has its own, if the other region %s', (_, message, sent, isOwn) => {
  const error = errorIn({ kind: 'error', code: 'not-ready', message, namesNextStep: sent });
  expect(rpcStatusOf(refusedOf(error).refusal).message).toBe(isOwn ? message : `${message}. Check \`env-cli region status\`.`);
});
