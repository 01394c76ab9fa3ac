import { RegionError, type RegionEvent, setPlacement } from '@env-cli/federation';
import { allPlaced, isExact } from '@env-cli/regions';
import { Consistency, Environments, View } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { makeLog } from '../../base/observability/log.ts';
import { noAudit } from '../../calls/audit/audit.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { setOperation } from '../../testing/operations.ts';
import { type TestRegion, TestRegions } from '../../testing/test-regions.ts';
import { EventLog } from './event-log.ts';
import { regionNameCheck } from './region-name-check.ts';

const scope = { namespace: 'default', prefix: 'shop/' };
let regions: TestRegions;
let eu: TestRegion;
let us: TestRegion;

function write(value: string): Promise<unknown> {
  return eu.client.call(Environments, 'write', { operations: [setOperation('shop/prod', { KEY: value }, true)] });
}

async function copiedValue(): Promise<string | undefined> {
  await us.until((federation) =>
    allPlaced(federation).some(
      ({ holding }) => holding.kind === 'copy' && isExact(holding) && holding.position >= eu.member.revision,
    ),
  );
  const { environment } = await us.client.call(Environments, 'get', {
    name: 'shop/prod',
    options: { view: View.FULL, consistency: Consistency.EVENTUAL },
  });
  return environment?.variables[0]?.value;
}

beforeAll(async () => {
  regions = await TestRegions.federated(['eu', 'us']);
  [eu, us] = [regions.get('eu'), regions.get('us')];
  await write('filled-secret');
  await setPlacement(eu.operation, { ...scope, force: false });
});

afterAll(() => regions.close());

test('a copy encrypts the secrets of its home with its own keys, and the audit logs record the join, fill and feed', async () => {
  expect(await copiedValue()).toBe('filled-secret');
  regions.cut('us');
  await write('fed-secret');
  regions.heal();
  expect(await copiedValue()).toBe('fed-secret');
  expect(Buffer.concat(us.member.logEntries).includes('ed-secret')).toBe(false);
  for (const verb of ['fill', 'feed'])
    expect(eu.audited).toContainEqual(expect.objectContaining({ verb, principal: 'region us', object: 'placement shop/' }));
  expect(us.audited).toContainEqual(expect.objectContaining({ verb: 'operate', principal: 'region eu' }));
});

test('only the leader has a manager, and the next one continues its feeds', async () => {
  us.member.reportLeadership(null);
  expect(us.region.manager()).toBeNull();
  await write('later');
  us.member.reportLeadership({ term: 2 });
  expect(await copiedValue()).toBe('later');
});

test('a member without a leader is unavailable to the federation', async () => {
  eu.member.leaderless = true;
  await expect(eu.region.local.federation('strong')).rejects.toMatchObject({ name: 'RegionError', code: 'unavailable' });
  eu.member.leaderless = false;
});

test.each([
  ['', 'not set'],
  ['us', 'us'],
])('a member of the region eu does not start with the name "%s"', async (name, shown) => {
  await expect(regionNameCheck(eu.member, name, () => undefined).start()).rejects.toThrow(
    `the region eu of a federation, but distributed.region is ${shown}`,
  );
});

test('a member without the name of a region stops when it receives a federation', async () => {
  const member = FakeMember.alone();
  const refused = Promise.withResolvers<unknown>();
  const stop = await regionNameCheck(member, '', refused.resolve).start();
  member.replaceStateWith(eu.member);
  expect(await refused.promise).toMatchObject({ name: 'StartRefused', reason: 'options' });
  stop();
});

function linesAfter(events: readonly RegionEvent[], audit = noAudit): string[] {
  const lines: string[] = [];
  const log = makeLog({ level: 'info', format: 'json', memberId: 1, write: (line) => void lines.push(line) });
  const eventLog = new EventLog({
    log,
    audit,
    faults: { unexpected: (...facts) => void lines.push(facts.join()), broken: () => undefined },
  });
  for (const event of events) eventLog.add(event);
  return lines;
}

test('a task that fails again and again is logged once, and a bug without its message', () => {
  const expected = { kind: 'failed', task: 'news from us', error: new RegionError('unreached', 'no route') } as const;
  const bug = { kind: 'failed', task: 'feed from us', error: new TypeError('a value') } as const;
  expect(linesAfter([expected, bug, expected, bug])).toEqual([
    expect.stringContaining('no route'),
    expect.not.stringContaining('a value'),
  ]);
});

test('a feed does not begin if the audit log cannot record it', () => {
  const audit = {
    ...noAudit,
    require: (): never => {
      throw new Refused({ code: 'audit-unavailable', problem: 'the disk is full' });
    },
  };
  expect(() => linesAfter([{ kind: 'feed', region: 'us', scope }], audit)).toThrow(Refused);
});
