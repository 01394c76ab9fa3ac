import { Environments, type Status } from '@env-cli/wire';
import { Server, ServerCredentials, type ServerDuplexStream, type UntypedHandleCall } from '@grpc/grpc-js';

import { ForwardProofs } from '../calls/admission/forward-proof.ts';
import { Gate } from '../calls/admission/gate.ts';
import { Callers } from '../calls/callers/callers.ts';
import { noAudit } from '../calls/audit/audit.ts';
import { statusOf } from '../calls/errors/faults.ts';
import { LeaderCalls } from '../calls/leader-calls.ts';
import { Reads } from '../calls/reads/reads.ts';
import { StateAges } from '../calls/reads/state-ages.ts';
import { serviceDefinition } from '../calls/requests/service-definition.ts';
import { AccessControl } from '../calls/rights/access-control.ts';
import { RevocationLag } from '../calls/rights/revocation-lag.ts';
import { plainSecrets } from '../calls/secrets/secrets.ts';
import { Dispatcher } from '../features/environments/watch/dispatcher.ts';
import { WatchStream } from '../features/environments/watch/watch-stream.ts';
import { GrpcJsStreamingCall } from '../transport/grpc/grpc-js-calls.ts';
import { GrpcInbox, pull } from '../transport/grpc/streams.ts';
import { FakeMember } from './fake-member.ts';

export interface MemoryReport {
  /** Heap and external memory. */
  readonly bytes: number;
  readonly watches: number;
  readonly revision: number;
  /** Messages that were created for all streams. */
  readonly messages: number;
}

/**
 * A separate process that serves watches of a fake member, so that its heap shows the cost of a reader that stops. After a
 * message `{ write, environments }`, it makes that many writes to the environments in turn, collects garbage and reports its memory.
 */
const member = FakeMember.alone();
const faults = {
  unexpected: (where: string, what: string): void => {
    throw new Error(`${what} in ${where}`);
  },
  broken: (error: Error): void => {
    throw error;
  },
};
// Node.js runs this file without a build, so it cannot use the modules of Nest.
const access = new AccessControl(member);
const proofs = new ForwardProofs(member);
const tokens = { generation: 0, known: () => null, prove: () => Promise.reject(new Error('no tokens')) };
const gate = new Gate({ defaultDeadlineMs: 10_000, proofs, access, tokens, callers: new Callers() });
const reads = new Reads({
  member,
  leader: new LeaderCalls(member, proofs),
  defaultLevel: 'strong',
  secrets: plainSecrets,
  access,
  audit: noAudit,
  revocationLag: new RevocationLag(member, { maxMs: 0 }),
  ages: new StateAges(member),
});
const statusWithin = (error: unknown): Status => statusOf(error, 'a watch', faults);
const dispatcher = new Dispatcher(member, plainSecrets, access, statusWithin);

let messages = 0;

async function* counted<T>(source: AsyncIterable<T>): AsyncIterable<T> {
  for await (const message of source) {
    messages++;
    yield message;
  }
}

const server = new Server();
server.addService(serviceDefinition(Environments), {
  Watch: ((call: ServerDuplexStream<never, unknown>) => {
    const admit = () => gate.admitMessage(new GrpcJsStreamingCall(call, null));
    const stream = new WatchStream(new GrpcInbox(call), {
      member,
      reads,
      dispatcher,
      access,
      admit,
      statusOf: statusWithin,
      progressIntervalMs: 1_000,
      sharesMessages: false,
      acceptsBundles: false,
      draining: new AbortController().signal,
    });
    void pull(counted(stream.messages()), call);
  }) as UntypedHandleCall,
});
server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_error, port) => process.send!({ port }));

process.on('message', ({ write, environments = write }: { readonly write: number; readonly environments?: number }) => {
  void (async () => {
    for (let at = 0; at < write; at += 100) {
      const value = { kind: 'plain', bytes: Buffer.from(String(member.revision).padEnd(1_024, 'x')) } as const;
      const variables = [{ name: 'A', value, secret: false, hash: null, type: null, comment: null, facts: null }] as const;
      await new Promise(setImmediate);
      await Promise.all(
        Array.from({ length: 100 }, (_, offset) =>
          member.propose(
            {
              level: 1,
              group: 1,
              namespace: 'default',
              principal: 'writer',
              authorisationRevision: 0,
              session: null,
              reason: new Uint8Array(),
              body: {
                kind: 'write',
                conditions: [],
                operations: [{ kind: 'set', environment: `e/${(at + offset) % environments}`, createIfAbsent: true, variables }],
              },
            },
            Number.POSITIVE_INFINITY,
          ),
        ),
      );
    }
    // Garbage of the last turns of the event loop is collected too.
    for (let round = 0; round < 5; round++) {
      await new Promise(setImmediate);
      globalThis.gc!();
    }
    const { heapUsed, external } = process.memoryUsage();
    const report: MemoryReport = {
      bytes: heapUsed + external,
      watches: dispatcher.count,
      revision: member.revision,
      messages,
    };
    process.send!(report);
  })();
});
