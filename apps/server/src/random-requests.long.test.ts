import assert from 'node:assert/strict';

import { afterAll, expect, jest, test } from '@jest/globals';
import { create, type DescMethod, fromBinary, toBinary } from '@bufbuild/protobuf';
import { DurationSchema } from '@bufbuild/protobuf/wkt';
import {
  Environments,
  type PipelineRequest,
  PipelineRequestSchema,
  PipelineResponseSchema,
  type WatchRequest,
  WatchRequestSchema,
  WatchResponseSchema,
} from '@env-cli/wire';
import { status } from '@grpc/grpc-js';

import { type FaultSink, statusOf } from './calls/errors/faults.ts';
import { ReceivedRequest } from './calls/requests/service-definition.ts';
import { FakeMember } from './testing/fake-member.ts';
import { InProcessApi } from './testing/in-process-calls.ts';
import { SeededRandom, RandomMessages } from './testing/random-message.ts';

const requests = 100_000;
const atOnce = 1_000;
/** Deadline of each call. Some reads wait for a state that never exists. */
const deadlineMs = 10;
const seed = 20_261_123;

const faults: string[] = [];
const sink: FaultSink = {
  unexpected: (where, what, stack) => faults.push(`${where}: ${what}\n${stack}`),
  broken: (error) => faults.push(String(error.stack)),
};
const inProcess = await InProcessApi.of(FakeMember.alone(), { deadlineMs, faults: sink });
const { unary } = inProcess;
afterAll(() => inProcess.close());

const random = new SeededRandom(seed);
const messages = new RandomMessages(random);

const codes = new Map<string, number>();

function count(code: number | undefined): void {
  const name = status[code ?? status.OK] ?? 'NONE';
  codes.set(name, (codes.get(name) ?? 0) + 1);
}

/** Encodes a random request. Sometimes changes one byte of it. */
function bytesOf(method: DescMethod): Buffer {
  const bytes = Buffer.from(toBinary(method.input, messages.of(method.input)));
  if (bytes.length > 0 && random.chance(0.05)) bytes[random.below(bytes.length)] = random.below(256);
  return bytes;
}

async function callOnce(): Promise<void> {
  const method = random.pick(unary);
  const received = new ReceivedRequest(method.input, bytesOf(method));
  try {
    const request = received.decode();
    const response = fromBinary(method.output, await inProcess.callRaw(method, request));
    rememberTokens(response);
    count(status.OK);
  } catch (error) {
    const { code, message: details } = statusOf(error, method.name, sink);
    assert.notEqual(details, '');
    count(code);
  }
}

/** Stores the tokens of a response for later requests. */
function rememberTokens(response: object): void {
  for (const value of Object.values(response)) {
    if (typeof value === 'object' && value !== null && 'token' in value && typeof value.token === 'string')
      messages.remember(value.token);
  }
  if ('nextPageToken' in response && typeof response.nextPageToken === 'string') messages.remember(response.nextPageToken);
}

/** Runs a pipeline of random calls. The server returns one result per call or rejects the stream. */
async function pipelineOnce(): Promise<number> {
  const call = inProcess.start(Environments.method.pipeline);
  let sent = 0;
  let responded = 0;
  for (let round = 0; round < 5; round++) {
    const message = messages.of(PipelineRequestSchema) as PipelineRequest;
    for (const [at, each] of message.calls.entries()) {
      each.id = random.chance(0.001) ? 1n : BigInt(round * 10 + at + 1);
      const awaited = each.call.case === 'write' ? each.call.value.awaitMirrors : undefined;
      // Nothing is delivered here. Without this timeout, a write on a stream without a deadline would wait for mirrors as long as
      // it requests.
      const seconds = awaited?.timeout?.seconds ?? 0n;
      if (awaited !== undefined && seconds >= 0n && seconds <= 600n)
        awaited.timeout = create(DurationSchema, { nanos: 1_000_000 });
    }
    sent += message.calls.length;
    call.send(message);
  }
  setImmediate(() => call.end());
  try {
    for await (const bytes of inProcess.responses(call)) {
      for (const { result } of fromBinary(PipelineResponseSchema, bytes).results) {
        responded++;
        count(result.case === 'error' ? result.value.code : status.OK);
      }
    }
    expect(responded).toBe(sent);
  } catch (error) {
    count(statusOf(error, 'Pipeline', sink).code);
  }
  return sent;
}

/** Runs a stream of random watches. */
async function watchOnce(): Promise<number> {
  const call = inProcess.start(Environments.method.watch);
  const sent = 10;
  for (let at = 0; at < sent; at++) {
    const message = messages.of(WatchRequestSchema) as WatchRequest;
    if (random.chance(0.9)) message.watchId = BigInt(at + 1);
    call.send(message);
  }
  setTimeout(() => {
    call.cancel();
  }, 5);
  try {
    for await (const bytes of inProcess.responses(call)) {
      const { event, resumeToken } = fromBinary(WatchResponseSchema, bytes);
      messages.remember(resumeToken);
      if (event.case === 'ended') count(event.value.status?.code);
    }
  } catch (error) {
    count(statusOf(error, 'Watch', sink).code);
  }
  return sent;
}

test('100,000 random requests to all methods cause no crash and no INTERNAL status', async () => {
  const emitWarning = jest.spyOn(process, 'emitWarning');
  let made = 0;
  while (made < requests) {
    const streams = await Promise.all([pipelineOnce(), pipelineOnce(), watchOnce()]);
    await Promise.all(Array.from({ length: atOnce }, callOnce));
    made += atOnce + streams.reduce((sum, sent) => sum + sent, 0);
  }
  expect(faults).toEqual([]);
  // Node.js prints a warning as plain text, between the JSON lines of the log.
  expect(emitWarning.mock.calls).toEqual([]);
  expect([...codes.keys()]).not.toContain('INTERNAL');
  // The gate did not reject everything.
  expect(codes.get('OK')).toBeGreaterThan(requests / 10);
  expect(codes.size).toBeGreaterThan(5);
}, 300_000);
