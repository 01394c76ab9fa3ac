import { setTimeout as pause } from 'node:timers/promises';

import type * as Sdk from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { LocalFederation } from '../regions/federation.ts';
import { bundledMember } from '../support/cluster.ts';
import { Ledger } from '../support/ledger.ts';
import { previousRelease as build, sdkOf, serverOf } from './packed-build.ts';

const waitMs = 180_000;

const upgraded = new Set<number>();
const ledger = new Ledger({ lateWritesMax: 1 });
const stop = new AbortController();
let federation: LocalFederation;
/** Clients of the released SDK. */
let old: Record<'eu' | 'us', Sdk.Client>;
let load: Promise<unknown>;
/** Leaves processor time to a member that starts. At all other times, a call is always in flight. */
let loadPauseMs = 0;

/** Writes unique values in a session and reads each of them, until the test stops it. */
async function writeAndRead(environment: string): Promise<void> {
  for (let next = 1; !stop.signal.aborted; next++) {
    const write = { environment, value: `${environment} ${next}`, revision: null };
    ledger.writes.push(write);
    await ledger.note(write, old.eu.environments.set(environment, { X: write.value }, { createIfAbsent: true }));
    await ledger.read(old.eu, environment, 'strong');
    if (loadPauseMs > 0) await pause(loadPauseMs);
  }
}

async function moreWrites(): Promise<void> {
  const wanted = ledger.writes.length + 20;
  await Promise.race([load, until(() => ledger.writes.length > wanted || stop.signal.aborted, waitMs)]);
}

beforeAll(async () => {
  const released = serverOf(build);
  const mixed = {
    memberCount: 3,
    program: (id: number) => (upgraded.has(id) ? bundledMember : released),
    memberFlags: (id: number) => (upgraded.has(id) ? federation.flagsOf('eu', id) : []),
  };
  federation = await LocalFederation.create({
    regions: ['us', 'eu'],
    cluster: (name) => ({ shortLived: true, ...(name === 'eu' && mixed) }),
  });
  await Promise.all(federation.names.map((name) => federation.restart(name)));
  const sdk = await sdkOf(build);
  const connect = (name: string) => sdk.connect(federation.cluster(name).addresses, { timeoutMs: waitMs });
  old = { eu: await connect('eu'), us: await connect('us') };
  await old.eu.environments.create('shop/prod', { variables: { KEY: { value: 'hush', secret: true } } });
  load = writeAndRead('shop/load');
  await moreWrites();
}, 600_000);
afterAll(async () => {
  stop.abort();
  await Promise.allSettled([load, old?.eu.close(), old?.us.close()]);
  await federation?.close();
});

test('a released cluster under load is upgraded, joins a federation and gives its home away, and applies each write once', async () => {
  const eu = federation.client('eu');
  for (const id of [1, 2, 3]) {
    expect(await federation.cluster('eu').end(id, 'SIGTERM')).toBe(0);
    upgraded.add(id);
    loadPauseMs = 100;
    await federation.restart('eu');
    loadPauseMs = 0;
    await moreWrites();
  }
  await federation.federate();
  await eu.regions.setPlacement('shop/');
  await federation.settled('shop/', 'eu');
  await moreWrites();
  await eu.regions.movePlacement('shop/', 'us');
  await moreWrites();
  // The SDK repeats a forwarded write through another member.
  await federation.killLeader('eu');
  await moreWrites();
  stop.abort();
  await load;
  await federation.restart('eu');
  expect(await ledger.violations(old.eu)).toEqual([]);
  // The SDK cannot repeat a write whose response is lost during the move.
  expect([...ledger.failures].filter(([reason, count]) => reason !== 'OUTCOME_UNKNOWN' || count > 1)).toEqual([]);
  expect(ledger.staleReads).toEqual([]);
}, 900_000);

test.each([
  ['the home', 'us', 'eu'],
  ['a copy', 'eu', 'us'],
] as const)(
  'the released SDK reads, writes with conditions and watches at %s',
  async (_where, here, there) => {
    const { environments } = old[here];
    const name = `shop/${here}`;
    const valueOf = async (of: string, consistency: Sdk.Consistency): Promise<unknown> =>
      (await environments.get(of, { view: 'full', consistency })).environment.variables[0]?.value;
    expect(await valueOf('shop/prod', 'eventual')).toBe('hush');

    const { revision } = await environments.create(name, { variables: { A: '1' } });
    const watch = environments.watch({ name, startRevision: revision + 1 });
    const written = await environments.set(name, { A: '2' }, { ifRevision: revision });
    expect(await valueOf(name, 'read-your-writes')).toBe('2');
    expect((await watch.next()).value).toMatchObject({ changes: [{ revision: written.revision }] });

    await old[there].environments.set(name, { A: '3' });
    const outdated = environments.set(name, { A: '4' }, { ifRevision: written.revision });
    await expect(outdated).rejects.toMatchObject({ reason: 'CONDITION_FAILED' });
    expect(await valueOf(name, 'strong')).toBe('3');
    expect((await watch.next()).value).toMatchObject({ changes: [{ variables: [{ after: { value: '3' } }] }] });
    await watch.return();
    expect(federation.faults()).toEqual([]);
  },
  600_000,
);
