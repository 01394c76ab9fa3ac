/**
 * Measures 10,000 concurrent reads and 10,000 concurrent writes. Prints as JSON the additional memory while all of them wait for
 * responses, the additional memory after all responses, and the number of messages. Run with `--expose-gc`.
 */
import { connect } from '../client.ts';
import { sessionWindowMax } from '../pipeline/session.ts';
import { FakeMember, FakeClusterState } from './fake-member.ts';

const callsOfKind = 10_000;
/**
 * Calls that are sent without a response: all reads, and the writes that fit into the window of a session. The other writes wait
 * in the client.
 */
const sentUnanswered = callsOfKind + sessionWindowMax;
const gc = (globalThis as { readonly gc?: () => void }).gc!;
const heldBytes = (): number => {
  gc();
  const { heapUsed, external, arrayBuffers } = process.memoryUsage();
  return heapUsed + external + arrayBuffers;
};

const state = new FakeClusterState();
state.environments.set('a', new Map([['X', '1']]));
const heldResponses: (() => void)[] = [];
let isHolding = false;
let messageCount = 0;
let heldCalls = 0;
const allSent = Promise.withResolvers<void>();
const member = await FakeMember.start(state, {
  pipeline: (stream, request, self) => {
    messageCount++;
    if (isHolding) {
      heldResponses.push(() => self.respondToAll(stream, request));
      heldCalls += request.calls.length;
      if (heldCalls === sentUnanswered) allSent.resolve();
    } else self.respondToAll(stream, request);
    // The message log of the fake member must not count.
    self.messages.length = 0;
  },
});
const client = await connect(member.address, { timeoutMs: 60_000 });

/** Starts the calls. While `isHolding` is true, the responses are sent only after all possible calls were sent. */
async function runRound(): Promise<{ readonly waitingBytes: number; readonly messages: number }> {
  messageCount = 0;
  const calls = Array.from({ length: callsOfKind }, (_, i) => [
    client.environments.get('a'),
    client.environments.set('a', { X: String(i) }),
  ]).flat();
  if (isHolding) await allSent.promise;
  const waitingBytes = heldBytes();
  isHolding = false;
  for (const respond of heldResponses.splice(0)) respond();
  await Promise.all(calls);
  return { waitingBytes, messages: messageCount };
}

// The first run warms up the code, sockets and buffers.
await runRound();
state.executed.clear();
const baseBytes = heldBytes();
isHolding = true;
const { waitingBytes, messages } = await runRound();
state.executed.clear();
const afterBytes = heldBytes();
process.stdout.write(
  `${JSON.stringify({ waitingBytes: waitingBytes - baseBytes, afterBytes: afterBytes - baseBytes, messages })}\n`,
);
await client.close();
member.stop();
