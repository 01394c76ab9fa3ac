import { connect } from '@env-cli/client';

import type { AccessLoadCommand, AccessLoadStart, Slice } from './access-messages.ts';
import { Calls } from './calls.ts';
import { Http2Calls } from './http2-calls.ts';
import { mainThreadUs, threadTimeUs } from './thread-time.ts';

const { line, addresses, tls, members } = JSON.parse(process.argv[2] ?? '') as AccessLoadStart;
const calls: { next(): Promise<unknown> } =
  line.way === 'sdk'
    ? new Calls(await connect(addresses, { tls, followLeader: false, timeoutMs: 30_000 }), line.operation, 0)
    : new Http2Calls(addresses.split(',')[0]!, line.operation, { tls, connections: line.connections });

const [leader] = members;

/** Makes an exact number of calls and waits for all of them, so that each measurement contains the complete work of its calls. */
async function measure(operations: number): Promise<Slice> {
  let left = operations;
  let firstFailure = '';
  const worker = async (): Promise<void> => {
    while (left-- > 0) {
      try {
        await calls.next();
      } catch (error) {
        firstFailure ||= String(error);
      }
    }
  };
  const beganMs = performance.now();
  const beganUs = threadTimeUs(members);
  const beganApiUs = mainThreadUs(leader!);
  await Promise.all(Array.from({ length: line.inFlight }, worker));
  return {
    membersUs: (threadTimeUs(members) - beganUs) / operations,
    elapsedUs: ((performance.now() - beganMs) * 1000) / operations,
    apiUs: (mainThreadUs(leader!) - beganApiUs) / operations,
    firstFailure,
  };
}

process.on('message', ({ operations }: AccessLoadCommand) => {
  void measure(operations).then((slice) => process.send?.(slice));
});
process.once('disconnect', () => process.exit(0));
