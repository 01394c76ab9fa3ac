import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import type { SnapshotOffer } from '@env-cli/peers-grpc';
import type { Index, MemberId, Term } from '@env-cli/raft';

import { useFolder } from '../../../../../test/kit/folder.ts';
import type { SnapshotRequest } from '../threads/thread-messages.ts';
import { SnapshotTransfers } from './snapshot-transfers.ts';

const sender = 2 as MemberId;
const offer: SnapshotOffer = {
  header: { kind: 'snapshot', term: 3 as Term, index: 40 as Index, indexTerm: 3 as Term },
  id: new Uint8Array(16).fill(7),
  sizeBytes: 1_000,
};

const replica = {
  appliedIndex: 0 as Index,
  received: () => undefined,
  snapshotBegun: () => undefined,
  snapshotFailed: () => undefined,
  snapshotInstalled: () => undefined,
  snapshotRefused: () => undefined,
  snapshotSent: () => undefined,
};

let dataDir: string;
let transfers: SnapshotTransfers;
/** Resolves with the next log message. */
let reported: Promise<string>;

beforeEach(() => {
  dataDir = useFolder();
  reported = new Promise((report) => {
    const peers = { sendSnapshot: () => null };
    transfers = new SnapshotTransfers({ dataDir, peers, request: () => undefined, report, incompleteSilenceMsMax: 50 });
  });
});
afterEach(() => transfers.close());

test('an incomplete snapshot is deleted after a timeout, with a log message', async () => {
  const sink = await transfers.offered(sender, offer);
  await sink.append(new Uint8Array(100));
  expect(readdirSync(dataDir, { recursive: true })).toHaveLength(1);
  expect(await reported).toBe(
    'member 2 sent 100 of 1000 bytes of a snapshot, and then nothing for 50 ms. The incomplete snapshot is deleted',
  );
  expect(readdirSync(dataDir, { recursive: true })).toEqual([]);
  // A sender that returns later starts again.
  expect((await transfers.offered(sender, offer)).receivedBytes).toBe(0);
});

test('a sender that returns in time resumes its snapshot', async () => {
  await (await transfers.offered(sender, offer)).append(new Uint8Array(100));
  const again = await transfers.offered(sender, offer);
  expect(again.receivedBytes).toBe(100);
  await again.append(new Uint8Array(100));
  expect(again.receivedBytes).toBe(200);
});

test('a sender that returns during a write resumes after that write', async () => {
  const sink = await transfers.offered(sender, offer);
  const written = sink.append(new Uint8Array(100));
  expect((await transfers.offered(sender, offer)).receivedBytes).toBe(100);
  await written;
});

describe('snapshots for members that need compacted entries', () => {
  /** Requests to the apply thread, and the snapshots that are being sent. */
  let requests: SnapshotRequest[];
  let sent: { to: number; file: string; end: (problem: string | null) => void }[];
  const term = 3 as Term;

  /** Completes a copy of the state. */
  async function copied(index: number): Promise<void> {
    const path = join(dataDir, `spool-${index}`);
    writeFileSync(path, new Uint8Array(1_000));
    const before = sent.length;
    transfers.onApplyReply({ kind: 'spooled', path, index, term });
    while (sent.length === before) await new Promise((resolve) => setImmediate(resolve));
  }

  function sending(spoolRetentionMs: number): void {
    requests = [];
    sent = [];
    const peers = {
      sendSnapshot: (to: MemberId, { id }: SnapshotOffer, _source: unknown, end: (problem: string | null) => void) => {
        sent.push({ to, file: Buffer.from(id).toString('hex'), end });
        return { cancel: () => undefined };
      },
    };
    transfers = new SnapshotTransfers({
      dataDir,
      peers,
      request: (request) => void requests.push(request),
      report: () => undefined,
      spoolRetentionMs,
    });
    replica.appliedIndex = 40 as Index;
    transfers.setReplica(replica);
  }

  test('members that need a snapshot at the same time share a copy, which is deleted after the last one', async () => {
    sending(60_000);
    transfers.send(2 as MemberId, term, 10 as Index);
    transfers.send(3 as MemberId, term, 12 as Index);
    await copied(40);
    // This member needs a snapshot while the others are receiving theirs.
    transfers.send(4 as MemberId, term, 40 as Index);
    while (sent.length < 3) await new Promise((resolve) => setImmediate(resolve));
    expect(requests).toEqual([{ kind: 'spool' }]);
    expect(sent.map(({ to }) => to).toSorted((a, b) => a - b)).toEqual([2, 3, 4]);
    expect(new Set(sent.map(({ file }) => file)).size).toBe(1);
    sent[0]!.end(null);
    sent[1]!.end(null);
    expect(readdirSync(dataDir)).toEqual(['spool-40']);
    sent[2]!.end(null);
    expect(readdirSync(dataDir)).toEqual([]);
  });

  test('a member receives a new copy if the log no longer continues after the existing one', async () => {
    sending(60_000);
    transfers.send(2 as MemberId, term, 10 as Index);
    await copied(40);
    replica.appliedIndex = 60 as Index;
    transfers.send(3 as MemberId, term, 41 as Index);
    await new Promise((resolve) => setImmediate(resolve));
    expect(requests).toHaveLength(2);
    await copied(60);
    expect(sent[0]!.file).not.toBe(sent[1]!.file);
    for (const { end } of sent) end(null);
    expect(readdirSync(dataDir)).toEqual([]);
  });

  test('an interrupted transfer resumes the same copy, even if there is a newer one', async () => {
    sending(60_000);
    transfers.send(2 as MemberId, term, 10 as Index);
    await copied(40);
    sent[0]!.end('the stream broke');
    replica.appliedIndex = 60 as Index;
    transfers.send(3 as MemberId, term, 60 as Index);
    await copied(60);
    transfers.send(2 as MemberId, 4 as Term, 30 as Index);
    while (sent.length < 3) await new Promise((resolve) => setImmediate(resolve));
    expect(sent.map(({ to, file }) => [to, file === sent[0]!.file])).toEqual([
      [2, true],
      [3, false],
      [2, true],
    ]);
    expect(requests).toHaveLength(2);
  });

  test('a snapshot with a higher index than the local state is refused without a copy', async () => {
    sending(60_000);
    await expect(transfers.leaseSnapshot(2 as MemberId, 41 as Index)).rejects.toThrow(
      'the local state has applied index 40, but at least 41 is needed',
    );
    expect(requests).toEqual([]);
  });
});

describe('failed copies of the state', () => {
  beforeEach(() => void jest.useFakeTimers());
  afterEach(() => void jest.useRealTimers());

  test('a failed copy is retried after a delay, and not with each request', async () => {
    const requests: SnapshotRequest[] = [];
    const reports: string[] = [];
    const failed: (readonly [MemberId, Term])[] = [];
    const sending = new SnapshotTransfers({
      dataDir,
      peers: { sendSnapshot: () => null },
      request: (request) => requests.push(request),
      report: (message) => reports.push(message),
      copyRetryMs: 50,
    });
    sending.setReplica({ ...replica, snapshotFailed: (to, term) => failed.push([to, term]) });
    sending.send(sender, 3 as Term, 0 as Index);
    sending.onApplyReply({ kind: 'spool-failed', problem: 'the disk is full' });
    await jest.advanceTimersByTimeAsync(49);
    expect(failed).toEqual([]);
    await jest.advanceTimersByTimeAsync(1);
    expect(failed).toEqual([[sender, 3]]);
    expect([requests, reports.at(-1)]).toEqual([
      [{ kind: 'spool' }],
      'there is no snapshot for member 2: the state could not be copied: the disk is full',
    ]);
    await sending.close();
  });
});
