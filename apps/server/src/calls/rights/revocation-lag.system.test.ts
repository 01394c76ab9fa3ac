import assert from 'node:assert/strict';

import { Clouds, Consistency, Environments, View } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { FakeMember } from '../../testing/fake-member.ts';
import { setOperation } from '../../testing/operations.ts';
import { type CallFailed, TestClient, TestServer } from '../../testing/test-server.ts';
import { RevocationLag } from './revocation-lag.ts';

const refusal = { refusal: { code: 'revocation-lag', maxMs: 60_000 } };

test('a member may reveal secrets until it has had no contact with the leader for the maximum time', async () => {
  const member = FakeMember.alone();
  let nowMs = 0;
  const lag = new RevocationLag(member, { maxMs: 60_000, nowMs: () => nowMs });
  expect(() => lag.require()).toThrow(expect.objectContaining(refusal));
  await lag.measure();
  lag.require();
  member.leaderless = true;
  nowMs = 60_000;
  await lag.measure();
  lag.require();
  nowMs = 60_001;
  expect(() => lag.require()).toThrow(expect.objectContaining(refusal));
  member.leaderless = false;
  await lag.measure();
  lag.require();
  lag.stop();
});

test('a member without a limit reveals secrets and measures nothing', () => {
  const member = FakeMember.alone();
  member.leaderless = true;
  new RevocationLag(member, { maxMs: 0 }).require();
  expect(member.readCount).toBe(0);
});

test('a member without contact to the leader refuses secrets in reads, watches and cloud stores, and serves everything else', async () => {
  const member = FakeMember.alone();
  const writer = await TestServer.of(member);
  const atWriter = new TestClient(writer.address);
  await atWriter.call(Environments, 'write', { operations: [setOperation('a', { KEY: 'v' }, true)] });
  await atWriter.call(Environments, 'write', { operations: [setOperation('plain', { LEVEL: 'debug' }, false)] });
  member.leaderless = true;
  const serving = await TestServer.of(member, { options: { 'security.revocation_lag_max': 60_000 } });
  const client = new TestClient(serving.address);
  const read = (name: string, view: View): Promise<string> =>
    client.call(Environments, 'get', { name, options: { view, consistency: Consistency.EVENTUAL } }).then(
      () => 'served',
      (error: unknown) => (error as CallFailed).reason,
    );
  expect(await read('a', View.FULL)).toBe('REVOCATION_LAG');
  expect(await read('a', View.MASKED)).toBe('served');
  expect(await read('plain', View.FULL)).toBe('served');
  const stored = client.call(Clouds, 'get', { place: { place: { case: 'mirror', value: 'm' } }, name: 'a', view: View.FULL });
  await expect(stored).rejects.toMatchObject({ reason: 'REVOCATION_LAG' });
  const stream = client.stream(Environments, 'watch');
  stream.send({
    watchId: 1n,
    action: { case: 'start', value: { scope: { case: 'prefix', value: '' }, startRevision: 1n, view: View.FULL } },
  });
  const { event } = await stream.find((message) => message.event.case !== 'started');
  expect(event.case).toBe('ended');
  stream.cancel();
  await stream.next().catch(() => null);

  member.leaderless = false;
  await serving.modules.get(RevocationLag).measure();
  expect(await read('a', View.FULL)).toBe('served');
  for (const each of [client, atWriter]) each.close();
  for (const each of [serving, writer]) await each.close();
  assert.deepEqual([...serving.faults, ...writer.faults], []);
});
