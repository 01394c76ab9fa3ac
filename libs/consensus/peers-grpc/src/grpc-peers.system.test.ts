import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { until } from '@env-cli/support/testing';
import { type ChannelCredentials, credentials, type Server } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import type { Index, MemberId, PeerMessage, Term } from '@env-cli/raft';

import { HoldingProxy } from '../../../../test/support/holding-proxy.ts';
import { DialedStream } from './dialed-stream.ts';
import { writeFrame } from './frames.ts';
import { GrpcPeers } from './grpc-peers.ts';
import { noSecurity, type PeerSecurity } from './peer-security.ts';
import { dialClient, frameBytesMax, peersService } from './peers-service.ts';
import { decodeHello, encodeHello } from './hello-bytes.ts';
import { fetchSnapshot } from './fetch-snapshot.ts';
import { decodePart, encodeReply, type SnapshotOffer, type SnapshotPart, type SnapshotReply } from './snapshot-bytes.ts';
import type { SnapshotLease } from './snapshot-server.ts';
import { heartbeat, id, listen, RecordingHost } from './testing/recording-host.ts';

let hosts: [RecordingHost, RecordingHost];
let peers: [GrpcPeers, GrpcPeers];

function connectPeers(): void {
  peers[0].setMembers([{ memberId: 2, address: `127.0.0.1:${peers[1].port}` }]);
  peers[1].setMembers([{ memberId: 1, address: `127.0.0.1:${peers[0].port}` }]);
}

beforeEach(async () => {
  hosts = [new RecordingHost(1), new RecordingHost(2)];
  peers = [await listen(hosts[0]), await listen(hosts[1])];
});

afterEach(async () => {
  await Promise.all(peers.map((each) => each.close()));
});

/** Pretends that every caller shows the certificate of one member. */
function showing(caller: number | null): PeerSecurity {
  return { ...noSecurity, callerOf: () => caller };
}

describe('members authenticate each other with certificates', () => {
  const options = { listen: { host: '127.0.0.1', port: 0 }, nowMs: () => performance.now(), random: () => 0.5 };

  test.each([
    ['another member’s', 3, 'member 3'],
    ['no member’s', null, 'no member'],
  ])('a member with %s certificate is refused on every stream and for a single hello', async (_whose, caller, shown) => {
    await peers[0].close();
    peers[0] = await GrpcPeers.listen({ ...options, security: showing(caller) }, hosts[0]);
    const address = `127.0.0.1:${peers[0].port}`;
    peers[1].setMembers([{ memberId: 1, address }]);
    await until(() => hosts[1].refusals.length > 0);
    const refusal = {
      code: 'other-certificate',
      message: expect.stringContaining(`it claims to be member 2, but its certificate names ${shown}`),
    };
    expect(hosts[1].refusals[0]).toEqual(refusal);
    expect(await peers[1].hello({ memberId: 1, address }, 5_000)).toEqual({ refusal });
    expect(peers[1].connected).toEqual([]);
    expect(hosts[0].openedBy).toEqual([]);
  });

  test('connections to a member that is no longer trusted are closed and opened again', async () => {
    await Promise.all(peers.map((each) => each.close()));
    const dialed: ChannelCredentials[] = [];
    const guarded: Server[] = [];
    let doubtful: readonly ChannelCredentials[] = [];
    const security: PeerSecurity = {
      ...noSecurity,
      dial: () => {
        dialed.push(credentials.createInsecure());
        return dialed.at(-1)!;
      },
      guard: (server) => guarded.push(server),
      untrustedReason: (made) => (doubtful.includes(made) ? 'its certificate has expired' : null),
    };
    peers = [await listen(hosts[0]), await GrpcPeers.listen({ ...options, security }, hosts[1])];
    expect(guarded).toHaveLength(1);
    peers[1].setMembers([{ memberId: 1, address: `127.0.0.1:${peers[0].port}` }]);
    await until(() => peers[1].connected.length === 1);
    expect(dialed).toHaveLength(2);
    doubtful = [...dialed];
    await until(() => dialed.length === 4 && peers[1].connected.length === 1);
    expect(hosts[1].lost).toEqual([1]);
    expect(hosts[1].reports).toContainEqual(expect.stringMatching(/^member 1 at .*: its certificate has expired$/));
  });

  test('a member with its own certificate is accepted', async () => {
    await peers[0].close();
    peers[0] = await GrpcPeers.listen({ ...options, security: showing(2) }, hosts[0]);
    peers[1].setMembers([{ memberId: 1, address: `127.0.0.1:${peers[0].port}` }]);
    await until(() => peers[1].connected.length === 1);
    expect(hosts[1].refusals).toEqual([]);
  });
});

describe('two connected members', () => {
  test('members exchange hellos, then messages in order, with one frame per turn', async () => {
    connectPeers();
    await until(() => peers[0].connected.length === 1 && peers[1].connected.length === 1);
    expect(hosts[0].reachedPeers).toEqual([2]);
    for (let round = 0; round < 5; round++) peers[0].send(2 as MemberId, heartbeat(round));
    peers[1].send(1 as MemberId, heartbeat(9));
    for (const each of peers) each.flush();
    await until(() => hosts[1].messages.length === 5 && hosts[0].messages.length === 1);
    expect(hosts[1].messages).toEqual([0, 1, 2, 3, 4].map((round) => [1, heartbeat(round)]));
  });

  test('messages that a member sends directly before it closes arrive', async () => {
    connectPeers();
    await until(() => peers[0].connected.length === 1);
    for (const round of [1, 2, 3]) {
      peers[0].send(2 as MemberId, heartbeat(round));
      peers[0].flush();
    }
    await peers[0].close();
    await until(() => hosts[1].messages.length === 3);
    expect(hosts[1].messages).toEqual([1, 2, 3].map((round) => [1, heartbeat(round)]));
  });

  test('members report their disk claims immediately and after each change', async () => {
    hosts[1].ownDiskClaims = { term: 3, votedFor: 1, entryTerm: 2, entryIndex: 2 ** 40 };
    connectPeers();
    await until(() => hosts[0].diskClaimsReceived.length > 0 && hosts[0].openedBy.length > 0);
    expect(hosts[0].diskClaimsReceived[0]).toEqual([2, hosts[1].ownDiskClaims]);
    expect(hosts[0].openedBy).toEqual([2]);
    const later = { ...hosts[1].ownDiskClaims, term: 4 };
    hosts[1].ownDiskClaims = later;
    await until(() => hosts[0].diskClaimsReceived.at(-1)![1].term === 4);
    // Nothing is sent while nothing changes.
    expect(hosts[0].diskClaimsReceived).toHaveLength(2);
  });

  test('an entry of 1 MiB arrives without any acknowledgement from the receiver', async () => {
    const proxy = await HoldingProxy.to(peers[1].port);
    try {
      peers[0].setMembers([{ memberId: 2, address: `127.0.0.1:${proxy.port}` }]);
      await until(() => peers[0].connected.length === 1 && hosts[0].diskClaimsReceived.length > 0);
      proxy.hold('server');
      const data = new Uint8Array(randomBytes(1024 * 1024));
      const entries = [{ index: 1 as Index, term: 1 as Term, kind: 'command' as const, data }];
      const from = { previousIndex: 0 as Index, previousTerm: 0 as Term, commit: 0 as Index };
      peers[0].send(2 as MemberId, { kind: 'append', term: 1 as Term, ...from, entries });
      peers[0].flush();
      await until(() => hosts[1].messages.length === 1);
      expect(hosts[1].messages[0]).toMatchObject([1, { kind: 'append' }]);
    } finally {
      await proxy.close();
    }
  });

  test('entries of many megabytes arrive, and the receiver acknowledges them', async () => {
    connectPeers();
    await until(() => peers[0].connected.length === 1);
    const data = new Uint8Array(randomBytes(1_000_000));
    for (let index = 1; index <= 40; index++) {
      const entries = [{ index: index as Index, term: 1 as Term, kind: 'command' as const, data }];
      const previousIndex = (index - 1) as Index;
      peers[0].send(2 as MemberId, {
        kind: 'append',
        term: 1 as Term,
        previousIndex,
        previousTerm: 1 as Term,
        entries,
        commit: 0 as Index,
      });
      peers[0].flush();
      if (index % 10 === 0) await until(() => hosts[1].messages.length === index);
    }
    expect(peers[0].droppedMessages).toBe(0);
    const last = hosts[1].messages[39]![1];
    expect(last.kind === 'append' && Buffer.compare(last.entries[0]!.data, data)).toBe(0);
  });

  test('messages to a slow member are dropped, which is reported once', async () => {
    connectPeers();
    await until(() => peers[0].connected.length === 1);
    const data = new Uint8Array(1_000_000);
    for (let index = 1; index <= 40; index++) {
      const entries = [{ index: index as Index, term: 1 as Term, kind: 'command' as const, data }];
      const previousIndex = (index - 1) as Index;
      peers[0].send(2 as MemberId, {
        kind: 'append',
        term: 1 as Term,
        previousIndex,
        previousTerm: 1 as Term,
        entries,
        commit: 0 as Index,
      });
      peers[0].flush();
    }
    expect(peers[0].droppedMessages).toBeGreaterThan(20);
    expect(hosts[0].lost).toEqual([2]);
  });

  test('a member forwards a batch and receives the reply', async () => {
    connectPeers();
    const batch = {
      counters: Float64Array.of(4, 5),
      deadlinesMs: Float64Array.of(performance.now() + 5000, performance.now() + 7000),
      rows: Uint32Array.of(1, 3),
      ends: Uint32Array.of(2, 5),
      bytes: Uint8Array.of(1, 2, 3, 4, 5),
    };
    await until(() => peers[0].forward(2 as MemberId, { id: 8, term: 3 as Term, batch }));
    await until(() => hosts[1].forwards.length === 1);
    const [from, forward] = hosts[1].forwards[0]!;
    expect(from).toBe(1);
    expect(forward).toMatchObject({ id: 8, term: 3, batch: { counters: batch.counters, rows: batch.rows, ends: batch.ends } });
    expect(Math.abs(forward.batch.deadlinesMs[0]! - batch.deadlinesMs[0]!)).toBeLessThan(2000);
    peers[1].replyToForward(1 as MemberId, { id: 8, accepted: 1, code: 'too-busy' });
    await until(() => hosts[0].replies.length === 1);
    expect(hosts[0].replies).toEqual([[2, { id: 8, accepted: 1, code: 'too-busy' }]]);
    // A member that was removed, or has a new address, will not reply to earlier forwards.
    expect(hosts[0].unanswered).toEqual([]);
    peers[0].setMembers([]);
    expect(hosts[0].unanswered).toEqual([2]);
  });

  test('a member that was offline is connected in both directions as soon as it connects', async () => {
    const options = { listen: { host: '127.0.0.1', port: 0 }, nowMs: () => performance.now() };
    await peers[0].close();
    // The delay before the next attempt is several hours.
    peers[0] = await GrpcPeers.listen({ ...options, random: () => 1e6 }, hosts[0]);
    connectPeers();
    await until(() => peers[0].connected.length === 1);
    const { port } = peers[1];
    await peers[1].close();
    await until(() => peers[0].connected.length === 0);
    peers[1] = await GrpcPeers.listen({ listen: { host: '127.0.0.1', port }, nowMs: options.nowMs, random: () => 0.5 }, hosts[1]);
    peers[1].setMembers([{ memberId: 1, address: `127.0.0.1:${peers[0].port}` }]);
    await until(() => peers[0].connected.length === 1);
    expect(hosts[0].lost).toEqual([2]);
  });

  test('a closed member never connects again', async () => {
    await peers[1].close();
    peers[1].setMembers([{ memberId: 1, address: `127.0.0.1:${peers[0].port}` }]);
    const header = { kind: 'snapshot', term: 1 as Term, index: 1 as Index, indexTerm: 1 as Term } as const;
    const source = { size: 1, readAt: () => Promise.resolve(new Uint8Array(1)) };
    expect(peers[1].sendSnapshot(1 as MemberId, { header, id: id(1), sizeBytes: 1 }, source, () => undefined)).toBeNull();
  });

  test('members reconnect after one was offline', async () => {
    connectPeers();
    await until(() => peers[0].connected.length === 1);
    const { port } = peers[1];
    await peers[1].close();
    await until(() => peers[0].connected.length === 0);
    expect(hosts[0].lost).toEqual([2]);
    const options = { listen: { host: '127.0.0.1', port }, nowMs: () => performance.now(), random: () => 0.5 };
    peers[1] = await GrpcPeers.listen(options, hosts[1]);
    await until(() => peers[0].connected.length === 1);
  });

  test('a member streams a snapshot and learns the result', async () => {
    connectPeers();
    const bytes = new Uint8Array(randomBytes(3_000_000));
    const source = {
      size: bytes.length,
      readAt: (offset: number, max: number) => Promise.resolve(bytes.subarray(offset, offset + max)),
    };
    const header = { kind: 'snapshot', term: 4 as Term, index: 900 as Index, indexTerm: 3 as Term } as const;
    const send = (): Promise<string | null> =>
      new Promise((done) => peers[0].sendSnapshot(2 as MemberId, { header, id: id(1), sizeBytes: bytes.length }, source, done));
    expect(await send()).toBeNull();
    expect(Buffer.compare(Buffer.concat(hosts[1].chunks), bytes)).toBe(0);
    // Half of the snapshot arrived on an earlier stream. Only the rest is sent.
    hosts[1].chunks.splice(0, hosts[1].chunks.length, bytes.slice(0, 1_500_000));
    hosts[1].snapshotProblem = 'it is damaged';
    expect(await send()).toBe('it is damaged');
    expect(Buffer.compare(Buffer.concat(hosts[1].chunks), bytes)).toBe(0);
  });
});

const received = (host: RecordingHost): Buffer => Buffer.concat(host.chunks);

/** The stream from member 1 breaks once, after member 2 has written this number of bytes. */
function breakOnce(atBytes: number): void {
  const offered = hosts[1].snapshotOffered.bind(hosts[1]);
  let broken = false;
  hosts[1].snapshotOffered = async (from, offering) => {
    const sink = await offered(from, offering);
    return {
      get receivedBytes() {
        return sink.receivedBytes;
      },
      append: async (chunk) => {
        await sink.append(chunk);
        if (broken || sink.receivedBytes < atBytes) return;
        broken = true;
        peers[1].setMembers([]);
        peers[1].setMembers([{ memberId: 1, address: `127.0.0.1:${peers[0].port}` }]);
      },
    };
  };
}

describe('a snapshot transfer', () => {
  const bytes = new Uint8Array(randomBytes(3_000_000));
  const source = {
    size: bytes.length,
    readAt: (offset: number, max: number) => Promise.resolve(bytes.subarray(offset, offset + max)),
  };
  const header = { kind: 'snapshot', term: 4 as Term, index: 900 as Index, indexTerm: 3 as Term } as const;
  const offer = { header, id: id(1), sizeBytes: bytes.length };
  const listening = { listen: { host: '127.0.0.1', port: 0 }, nowMs: () => performance.now(), random: () => 0.5 };

  test('a snapshot transfer resumes after a broken stream without repeated data', async () => {
    connectPeers();
    breakOnce(1_000_000);
    const problem = await new Promise((done) => peers[0].sendSnapshot(2 as MemberId, offer, source, done));
    expect(problem).toBeNull();
    expect(received(hosts[1]).equals(bytes)).toBe(true);
  });

  test('a snapshot transfer respects the rate limit', async () => {
    await peers[0].close();
    peers[0] = await GrpcPeers.listen({ ...listening, snapshotBytesPerSecondMax: 10_000_000 }, hosts[0]);
    connectPeers();
    const beganMs = performance.now();
    expect(await new Promise((done) => peers[0].sendSnapshot(2 as MemberId, offer, source, done))).toBeNull();
    // The rate limit applied to all chunks of half a megabyte except the last one.
    expect(performance.now() - beganMs).toBeGreaterThan(240);
  });

  describe('a member fetches a snapshot', () => {
    const fetched: Uint8Array[] = [];
    let offers: number;
    const fetch = (indexMin = 800): Promise<SnapshotOffer> =>
      fetchSnapshot({
        address: `127.0.0.1:${peers[1].port}`,
        hello: () => hosts[0].hello(2),
        credentials: () => credentials.createInsecure(),
        refuse: (hello) => hosts[0].refuse(hello),
        indexMin: indexMin as Index,
        begin: () => {
          offers++;
          return Promise.resolve({
            get receivedBytes() {
              return fetched.reduce((sum, chunk) => sum + chunk.length, 0);
            },
            append: (chunk) => Promise.resolve(void fetched.push(chunk.slice())),
          });
        },
        progress: (receivedBytes) => progressed(receivedBytes),
      });
    let progressed: (receivedBytes: number) => void;
    const givenBack: boolean[] = [];

    beforeEach(() => {
      fetched.length = 0;
      givenBack.length = 0;
      offers = 0;
      progressed = () => undefined;
      hosts[1].lease = { offer, source, release: (taken) => void givenBack.push(taken) };
    });

    test('a fetch resumes after a broken stream', async () => {
      progressed = (receivedBytes) => {
        if (receivedBytes < 1_000_000 || givenBack.length > 0) return;
        peers[1].setMembers([]);
      };
      expect(await fetch()).toEqual(offer);
      expect(Buffer.concat(fetched).equals(bytes)).toBe(true);
      await until(() => givenBack.length === 2);
      expect([offers, givenBack, hosts[1].wanted]).toEqual([1, [false, true], [800, 800]]);
    });

    test('a fetch fails with the reason: no snapshot, a refusal, or no connection', async () => {
      hosts[1].lease = null;
      await expect(fetch()).rejects.toThrow('the state here ends before that');
      hosts[1].clusterId = id(9);
      await expect(fetch()).rejects.toMatchObject({ refusal: { code: 'other-cluster' } });
      await peers[1].close();
      await expect(fetch()).rejects.toMatchObject({ name: 'FetchFailed', refusal: null });
    });
  });
});

/** Fetches from member 1, but sends only what the test asks for. */
class SilentFetch {
  readonly parts: SnapshotPart[] = [];
  readonly closed: Promise<void>;
  #stream: DialedStream | null = null;

  constructor(host: RecordingHost, request: SnapshotReply | null) {
    this.closed = new Promise((resolve) => {
      this.#stream = new DialedStream({
        method: peersService.Fetch,
        address: `127.0.0.1:${peers[0].port}`,
        hello: host.hello(1),
        credentials: credentials.createInsecure(),
        refuse: () => null,
        onOpen: () => (request === null ? undefined : this.send(request)),
        onFrame: (bytes) => void this.parts.push(decodePart(bytes)),
        onClosed: () => resolve(),
      });
    });
  }

  send(reply: SnapshotReply): void {
    if (this.#stream?.open) this.#stream.write(encodeReply(reply));
  }
}

const request: SnapshotReply = { kind: 'want', indexMin: 800 as Index };

describe('a snapshot transfer without progress is aborted, because the sender keeps the log and a file for it', () => {
  const size = 3_000_000;
  const source = { size, readAt: (offset: number, max: number) => Promise.resolve(new Uint8Array(Math.min(max, size - offset))) };
  const header = { kind: 'snapshot', term: 4 as Term, index: 900 as Index, indexTerm: 3 as Term } as const;
  const offer = { header, id: id(1), sizeBytes: size };
  const sentBy = (sender: GrpcPeers): Promise<string | null> =>
    new Promise((done) => sender.sendSnapshot(2 as MemberId, offer, source, done));
  let givenBack: boolean[];

  beforeEach(async () => {
    const listening = { listen: { host: '127.0.0.1', port: 0 }, nowMs: () => performance.now(), random: () => 0.5 };
    await peers[0].close();
    peers[0] = await GrpcPeers.listen({ ...listening, snapshotSilenceMsMax: 300 }, hosts[0]);
    connectPeers();
    givenBack = [];
    hosts[0].lease = { offer, source, release: (taken) => void givenBack.push(taken) };
  });

  test('a sender aborts a transfer to a member that responds to pings but writes no data', async () => {
    hosts[1].snapshotOffered = () => Promise.resolve({ receivedBytes: 0, append: () => new Promise<void>(() => undefined) });
    expect(await sentBy(peers[0])).toMatch(/made no progress for 300 ms/);
  });

  test('a member that fetches a snapshot and writes no data is disconnected, and the file is released', async () => {
    const fetching = new SilentFetch(hosts[1], request);
    await until(() => fetching.parts.length > 0);
    // A repeated acknowledgement is not progress.
    const again = setInterval(() => fetching.send({ kind: 'have', offset: 0 }), 20);
    await fetching.closed;
    clearInterval(again);
    expect(fetching.parts.map(({ kind }) => kind)).toEqual(['offer', ...Array.from({ length: 6 }, () => 'chunk')]);
    expect(givenBack).toEqual([false]);
    expect(hosts[0].reports).toContain(
      'member 2 has made no progress with the state that it fetches for 300 ms. Its stream was closed',
    );
  });

  test('a member that fetches a snapshot without a request is disconnected, but not while it waits for the copy', async () => {
    const copy = Promise.withResolvers<SnapshotLease>();
    hosts[0].leaseSnapshot = (_from, indexMin) => {
      hosts[0].wanted.push(indexMin);
      return copy.promise;
    };
    hosts[0].known = [1, 2, 3];
    const waiting = new SilentFetch(hosts[1], request);
    await until(() => hosts[0].wanted.length === 1);
    await new SilentFetch(new RecordingHost(3), null).closed;
    expect(hosts[0].reports).toContain('member 3 has not requested a state for 300 ms. Its stream was closed');
    copy.resolve(hosts[0].lease!);
    await until(() => waiting.parts.length > 0);
    expect(waiting.parts[0]).toMatchObject({ kind: 'offer' });
    await waiting.closed;
  });
});

describe('a member was added while the other one was offline', () => {
  beforeEach(() => {
    hosts[0].known = [1];
    hosts[0].admits = true;
    peers[1].setMembers([{ memberId: 1, address: `127.0.0.1:${peers[0].port}` }]);
  });

  test('an unverified peer with a valid introduction may send messages', async () => {
    await until(() => peers[1].connected.length === 1);
    peers[1].send(1 as MemberId, heartbeat(3));
    peers[1].flush();
    await until(() => hosts[0].messages.length === 1);
    expect(hosts[0].introductions[0]).toEqual({ address: '127.0.0.1:7002', proof: new Uint8Array(32).fill(2) });
  });

  test('an unverified peer with a valid introduction may send a snapshot', async () => {
    const bytes = new Uint8Array(10).fill(7);
    const header = { kind: 'snapshot', term: 1 as Term, index: 1 as Index, indexTerm: 1 as Term } as const;
    const source = { size: bytes.length, readAt: (offset: number) => Promise.resolve(bytes.slice(offset)) };
    const problem = await new Promise((done) =>
      peers[1].sendSnapshot(1 as MemberId, { header, id: id(1), sizeBytes: bytes.length }, source, done),
    );
    expect(problem).toBeNull();
    expect(hosts[0].chunks).toEqual([bytes]);
  });

  test.each(['Forward', 'Fetch'] as const)('an unverified peer may not open %s, whatever its introduction is', async (name) => {
    // The member is admitted for messages, but not for forwards.
    await until(() => peers[1].connected.length === 1);
    expect(hosts[0].admitted).toContain(2);
    const refusal = await new Promise((done) => {
      void new DialedStream({
        method: peersService[name],
        address: `127.0.0.1:${peers[0].port}`,
        hello: hosts[1].hello(1),
        introduction: hosts[1].introduction(),
        credentials: credentials.createInsecure(),
        refuse: () => null,
        onOpen: () => done('it was admitted'),
        onFrame: () => undefined,
        onClosed: ({ refusal: refused }) => done(refused),
      });
    });
    expect(refusal).toMatchObject({ code: 'unknown-member' });
  });
});

describe('connections from outside of the cluster are refused and reported', () => {
  test('a member of another cluster is refused by both sides', async () => {
    hosts[1].clusterId = id(8);
    connectPeers();
    await until(() => hosts[0].refusals.length > 0 && hosts[1].refusals.length > 0);
    expect(hosts[0].refusals[0]?.code).toBe('other-cluster');
    expect(hosts[0].reports.join()).toMatch(/member 2 belongs to cluster 0808/);
    expect(peers[0].connected).toEqual([]);
  });

  test('a hello is decoded with all its fields, with and without a cluster id', () => {
    const hello = hosts[0].hello(2);
    const found = { term: 2 ** 40, votedFor: 2 ** 32 - 1, entryTerm: 7, entryIndex: 2 ** 50 };
    for (const each of [
      { ...hello, found },
      { ...hello, clusterId: null, epoch: 2 ** 53 - 1, coordinatorDiskId: id(9), startNonce: 2 ** 32 - 1 },
    ])
      expect(decodeHello(encodeHello(each))).toEqual(each);
    const bytes = encodeHello(hello);
    const earlier = Uint8Array.from(bytes);
    // The format number follows the magic string and its length.
    earlier[earlier.indexOf(3, 12)] = 1;
    expect(() => decodeHello(earlier)).toThrow('a hello of format 1, but this release supports format 3');
  });

  test('random bytes are refused on a plain connection and in every method', async () => {
    connectPeers();
    const { port } = peers[0];
    await new Promise<void>((resolve) => {
      const socket = connect(port, '127.0.0.1', () => socket.end(randomBytes(10_000)));
      socket
        .resume()
        .on('error', () => undefined)
        .on('close', () => resolve());
    });
    const client = dialClient(`127.0.0.1:${port}`, noSecurity.dial(1));
    for (const { path, requestSerialize, responseDeserialize } of [
      peersService.Messages,
      peersService.Forward,
      peersService.Snapshot,
    ]) {
      const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
      const closed = new Promise((resolve) => call.on('error', resolve).on('end', resolve));
      call.on('data', () => undefined);
      call.write(new Uint8Array(randomBytes(100)));
      await closed;
      // After a valid hello.
      const second = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
      const ended = new Promise((resolve) => second.on('error', resolve).on('end', resolve));
      second.once('data', () => second.write(new Uint8Array(randomBytes(100)).fill(255, 0, 1))).on('data', () => undefined);
      second.write(encodeHello(hosts[1].hello(1)));
      await ended;
    }
    const { path, requestSerialize, responseDeserialize } = peersService.Hello;
    const refused = await new Promise<{ code?: number } | null>((resolve) => {
      client.makeUnaryRequest(path, requestSerialize, responseDeserialize, new Uint8Array(randomBytes(50)), resolve);
    });
    expect(refused?.code).toBe(3);
    client.close();
    expect(hosts[0].reports.join('\n')).toMatch(/sent malformed data/);
    await until(() => peers[0].connected.length === 1 && peers[1].connected.length === 1);
    peers[1].send(1 as MemberId, heartbeat(1));
    peers[1].flush();
    await until(() => hosts[0].messages.length === 1);
  });

  test('a frame that was sent before the reply to the hello closes its stream', async () => {
    const session = connectHttp2(`http://127.0.0.1:${peers[0].port}`);
    const { path } = peersService.Messages;
    const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' });
    const both = new PassThrough();
    for (const frame of [encodeHello(hosts[1].hello(1)), Uint8Array.of(1)]) writeFrame(both, frame);
    stream.write(both.read(both.readableLength));
    await once(stream.resume(), 'end');
    expect(hosts[0].reports).toEqual([expect.stringContaining('a message before the reply to its hello')]);
    session.destroy();
  });

  test('forwards are refused while 16 MiB of them wait for the connection', async () => {
    connectPeers();
    const bytes = new Uint8Array(2 ** 20);
    const batch = {
      counters: Float64Array.of(1),
      deadlinesMs: Float64Array.of(1e9),
      rows: Uint32Array.of(1),
      ends: Uint32Array.of(bytes.length),
      bytes,
    };
    const forward = (): boolean => peers[0].forward(2 as MemberId, { id: 1, term: 1 as Term, batch });
    await until(forward);
    await until(() => hosts[1].forwards.length === 1);
    expect(Array.from({ length: 20 }, forward).filter(Boolean)).toHaveLength(16);
    await until(forward);
  });

  test('a frame above the maximum size is refused', async () => {
    const client = dialClient(`127.0.0.1:${peers[0].port}`, noSecurity.dial(1));
    const { path, requestSerialize, responseDeserialize } = peersService.Messages;
    // grpc-js refuses to send a frame of this size, so the test writes it itself.
    const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    const failed = new Promise<{ code?: number }>((resolve) => call.on('error', resolve));
    call.on('data', () => undefined);
    call.write(new Uint8Array(frameBytesMax + 1));
    expect((await failed).code).toBe(8);
    client.close();

    const session = connectHttp2(`http://127.0.0.1:${peers[0].port}`);
    const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' });
    const status = new Promise((resolve) => {
      stream
        .on('trailers', (trailers) => resolve(trailers['grpc-status']))
        .on('response', (headers) => {
          if (headers['grpc-status'] !== undefined) resolve(headers['grpc-status']);
        });
      stream.on('error', () => undefined);
      stream.on('data', () => undefined);
    });
    const head = Buffer.alloc(5);
    head.writeUInt32BE(frameBytesMax + 1, 1);
    stream.write(head);
    expect(await status).toBe('8');
    session.destroy();
  });

  test('a single hello to a member returns the first entry', async () => {
    const reply = await peers[0].hello({ memberId: 2, address: `127.0.0.1:${peers[1].port}` }, 2000);
    expect('welcome' in reply && reply.welcome).toMatchObject({
      firstEntry: id(5),
      hello: { memberId: 2, apiAddress: 'api2:1' },
    });
  });
});

test('successive commit notices arrive without a further message, although their receiver does not wait for them', async () => {
  connectPeers();
  await until(() => hosts[0].diskClaimsReceived.length > 0);
  const notices = [1, 2, 3].map((commit): PeerMessage => ({
    kind: 'commit',
    term: 1 as Term,
    commit: commit as Index,
    commitTerm: 1 as Term,
  }));
  for (const notice of notices) {
    peers[0].send(2 as MemberId, notice);
    peers[0].flush();
  }
  await until(() => hosts[1].messages.length === notices.length);
  expect(hosts[1].messages.map(([, message]) => message)).toEqual(notices);
});
