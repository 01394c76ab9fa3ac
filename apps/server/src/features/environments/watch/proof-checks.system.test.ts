import { create } from '@bufbuild/protobuf';
import { Access, Environments, WatchRequestSchema } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { AccessControl } from '../../../calls/rights/access-control.ts';
import { TokenProofs } from '../../../calls/rights/token-proofs.ts';
import { grantOf, switchAccessOn } from '../../../testing/access-rules.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { InProcessApi } from '../../../testing/in-process-calls.ts';
import { Dispatcher } from './dispatcher.ts';

const faults = { unexpected: () => undefined, broken: () => undefined };
const watchCount = 20;

test('new access rules check the proof of a stream once, and end only the watches of the blocked caller', async () => {
  const api = await InProcessApi.of(FakeMember.alone(), { deadlineMs: 2_000, faults, hasTls: true });
  const calls = ['alice', 'eve'].map((principal) => api.start(Environments.method.watch, principal));
  const streams = calls.map((call) => api.responses(call)[Symbol.asyncIterator]());
  const dispatcher = api.modules.get(Dispatcher);
  try {
    for (const [place, call] of calls.entries()) {
      for (let n = 1; n <= watchCount; n++) {
        const value = { scope: { case: 'name', value: `e/${n}` } } as const;
        call.send(create(WatchRequestSchema, { watchId: BigInt(n), action: { case: 'start', value } }));
      }
      while (dispatcher.count < (place + 1) * watchCount) await streams[place]!.next();
    }
    const alice = calls[0]!;
    const certificate = alice.certificate();
    let checks = 0;
    alice.certificate = () => {
      checks++;
      return certificate;
    };

    const block = { edit: { case: 'limitIdentity', value: { subject: 'eve', blocked: true } } } as const;
    await api.call(Access.method.change, { edits: [block] }, 'root');
    await api.modules.get(AccessControl).refresh('strong');
    expect({ checks, watches: dispatcher.count }).toEqual({ checks: 1, watches: watchCount });
  } finally {
    for (const stream of streams) await stream.return(undefined);
    await api.close();
  }
});

test('a stream looks up its service token once for all its watches, which end when the token is deleted', async () => {
  const member = FakeMember.alone();
  const api = await InProcessApi.of(member, { deadlineMs: 2_000, faults, hasTls: true });
  await switchAccessOn(member, [grantOf('service:default/web', 'viewer')]);
  const { id, token } = await api.call(Access.method.createToken, { service: 'web' }, 'root');
  const call = api.start(Environments.method.watch, token);
  const stream = api.responses(call)[Symbol.asyncIterator]();
  const dispatcher = api.modules.get(Dispatcher);
  let lookups = 0;
  try {
    for (let n = 1; n <= watchCount; n++) {
      const value = { scope: { case: 'name', value: `e/${n}` } } as const;
      call.send(create(WatchRequestSchema, { watchId: BigInt(n), action: { case: 'start', value } }));
      await stream.next();
      if (n === 2) api.modules.get(TokenProofs).uses.add = () => void lookups++;
    }
    expect({ lookups, watches: dispatcher.count }).toEqual({ lookups: 0, watches: watchCount });
    await api.call(Access.method.deleteToken, { id }, 'root');
    await api.modules.get(AccessControl).refresh('strong');
    expect(dispatcher.count).toBe(0);
  } finally {
    await stream.return(undefined);
    await api.close();
  }
});

test('a watch does not start if its token is deleted while it waits for the newest rules', async () => {
  const member = FakeMember.alone();
  const api = await InProcessApi.of(member, { deadlineMs: 2_000, faults, hasTls: true });
  await switchAccessOn(member, [grantOf('service:default/web', 'viewer')]);
  const { id, token } = await api.call(Access.method.createToken, { service: 'web' }, 'root');
  const access = api.modules.get(AccessControl);
  const requireRights = access.require.bind(access);
  let starts = 0;
  access.require = async (identity, demands) => {
    if (identity.principal !== 'root' && ++starts === 2) {
      await api.call(Access.method.deleteToken, { id }, 'root');
      await access.refresh('strong');
    }
    return await requireRights(identity, demands);
  };
  const call = api.start(Environments.method.watch, token);
  const stream = api.responses(call)[Symbol.asyncIterator]();
  try {
    // The first start reads the state for both. It is refused, because a running watch would end the stream.
    const start = { scope: { case: 'name', value: 'e' } } as const;
    const action = { case: 'start', value: { ...start, startRevision: 1_000n } } as const;
    call.send(create(WatchRequestSchema, { watchId: 1n, action, furtherStarts: [start] }));
    await stream.next();
    await stream.next();
    expect({ starts, watches: api.modules.get(Dispatcher).count }).toEqual({ starts: 2, watches: 0 });
  } finally {
    await stream.return(undefined);
    await api.close();
  }
});
