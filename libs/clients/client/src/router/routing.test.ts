import { expect, test } from '@jest/globals';
import type { Reason } from '@env-cli/wire';

import { boundsFrom } from '../calls/bounds.ts';
import { EnvCliError, noDetails } from '../errors/error.ts';
import { connectRegions } from './connect-regions.ts';
import type { RegionLink } from './region-link.ts';
import { Routing } from './routing.ts';
import { nothingSeen, SeenStates } from './seen-states.ts';

const scope = { namespace: 'default', name: 'p/a', isPrefix: false };

function routingOf(distancesMs: Readonly<Record<string, number>>): Routing {
  const links = Object.entries(distancesMs).map(([name, ms]) => ({
    name,
    client: { parts: { members: { current: null } } },
    distanceMs: () => Promise.resolve(ms),
  }));
  return new Routing(links as unknown as RegionLink[], 60_000);
}

/** The region that serves a call, or the reason of its error. */
function call(routing: Routing, failures: Readonly<Record<string, Reason>> = {}): Promise<string> {
  return routing
    .route([scope], boundsFrom(Infinity, undefined), async ({ link: { name } }) => {
      const reason = failures[name];
      if (reason === undefined) return name;
      throw new EnvCliError({ reason, message: '', outcomeUnknown: reason === 'OUTCOME_UNKNOWN' });
    })
    .catch(({ reason }: EnvCliError) => reason);
}

test('a router uses the nearest healthy region, then the next, and stays there', async () => {
  const routing = routingOf({ down: Infinity, far: 200, near: 20, middle: 90 });
  expect(await call(routing)).toBe('near');
  expect([await call(routing, { near: 'NOT_HOME' }), await call(routing)]).toEqual(['middle', 'near']);
  expect([await call(routing, { near: 'NO_LEADER' }), await call(routing)]).toEqual(['middle', 'middle']);
});

test.each<[string, string[], Record<string, Reason>, string]>([
  ['a write of unknown outcome goes to no other region', [], { eu: 'OUTCOME_UNKNOWN' }, 'OUTCOME_UNKNOWN'],
  ['a region that has never accepted the token is skipped', [], { eu: 'TOKEN_REJECTED' }, 'us'],
  [
    'a refusal by a region that has never served the name is an outage',
    ['eu'],
    { eu: 'UNREACHABLE', us: 'ACCESS_DENIED' },
    'UNREACHABLE',
  ],
  ['no other region serves a client after a revocation', ['eu'], { eu: 'IDENTITY_BLOCKED' }, 'IDENTITY_BLOCKED'],
  ['a token that all regions refuse is revoked', [], { eu: 'TOKEN_REJECTED', us: 'TOKEN_REJECTED' }, 'TOKEN_REJECTED'],
])('%s', async (_rule, servedBy, failures, result) => {
  const routing = routingOf({ eu: 1, us: 2 });
  routing.seen.put({ ...scope, ...nothingSeen, servedBy });
  expect(await call(routing, failures)).toBe(result);
});

const clusterId = 'a'.repeat(32);
const [sameHistory, restored, replaced] = [
  { cluster_id: clusterId, epoch: '1' },
  { cluster_id: clusterId, epoch: '2' },
  { cluster_id: 'b'.repeat(32) },
];
type Refusal = readonly [Reason, Record<string, string>?];

test.each<[string, Record<string, Refusal>, string]>([
  ['a token that the same history no longer knows is revoked', { eu: ['TOKEN_REJECTED', sameHistory] }, 'TOKEN_REJECTED'],
  ['a token that a restored region has deleted is revoked', { eu: ['TOKEN_REJECTED'] }, 'TOKEN_REJECTED'],
  ['a grant that a restored region denies is revoked', { eu: ['ACCESS_DENIED', { cluster_id: clusterId }] }, 'ACCESS_DENIED'],
  ['the next region serves a token that a restore has lost', { eu: ['TOKEN_REJECTED', restored] }, 'us'],
  ['the next region serves a client that a new cluster denies', { eu: ['ACCESS_DENIED', replaced] }, 'us'],
  ['a lost token is an outage without another region', { eu: ['TOKEN_REJECTED', restored], us: ['UNREACHABLE'] }, 'lost-access'],
  [
    'a lost token is an outage if the next region never knew its own',
    { eu: ['TOKEN_REJECTED', restored], us: ['TOKEN_REJECTED', replaced] },
    'lost-access',
  ],
  [
    'a block in the next region revokes a client with a lost token',
    { eu: ['TOKEN_REJECTED', restored], us: ['IDENTITY_BLOCKED'] },
    'IDENTITY_BLOCKED',
  ],
])('%s', async (_rule, refusals, result) => {
  const routing = routingOf({ eu: 1, us: 2 });
  routing.seen.put({ ...scope, ...nothingSeen, servedBy: ['eu'], histories: { eu: `${clusterId}-1` } });
  const routed = routing.route([scope], boundsFrom(Infinity, undefined), async ({ link: { name } }) => {
    const [reason, metadata = {}] = refusals[name] ?? [];
    if (reason === undefined) return name;
    throw new EnvCliError({ reason, message: '', details: { ...noDetails, metadata } });
  });
  expect(await routed.catch(({ reason, details }: EnvCliError) => details.metadata['cause'] ?? reason)).toBe(result);
});

test('a router that has seen more names than it keeps still demands the mark of the first one', () => {
  const seen = new SeenStates();
  seen.put({ ...scope, ...nothingSeen, marks: { 1: 7 } });
  for (let count = 0; count < 10_000; count++) seen.put({ ...scope, ...nothingSeen, name: `q/${count}` });
  expect(seen.overlapping(scope)).toMatchObject([{ name: '', marks: { 1: 7 } }]);
});

test('a damaged `seen` is refused with the name of the option', async () => {
  await expect(connectRegions([{ name: 'eu', addresses: '127.0.0.1:1' }], { seen: ['{'] })).rejects.toMatchObject({
    details: { violations: [{ field: 'options.seen' }] },
  });
});
