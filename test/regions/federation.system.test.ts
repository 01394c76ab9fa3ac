import assert from 'node:assert/strict';

import { createAuthority } from '@env-cli/certificates';
import type { Client } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';

import { userAt } from '../kit/user.ts';
import { PlantedSecrets } from '../security/secrets/planted.ts';
import { LocalFederation } from './federation.ts';
import { arrived, read, write } from './values.ts';

let federation: LocalFederation;
let eu: Client;
let us: Client;
let ap: Client;
let hasRegionFlags = true;

const cli = (region: string, line: string): Promise<string> => userAt(federation.cluster(region).addresses).output(line);

beforeAll(async () => {
  federation = await LocalFederation.create({
    regions: ['eu', 'us', 'ap'],
    delayMs: () => 10,
    recorded: 'ap',
    cluster: (name) => ({ shortLived: true, memberFlags: (id) => (hasRegionFlags ? federation.flagsOf(name, id) : []) }),
  });
  [eu, us, ap] = [federation.client('eu'), federation.client('us'), federation.client('ap')];
  await federation.certify('us', ['us'], await createAuthority());
  await Promise.all(federation.names.map((name) => federation.restart(name)));
});

afterEach(() => assert.equal(federation.faults().join('\n'), ''));
afterAll(() => federation.close());

test('a certificate of another CA or region changes nothing, and the right one works without a restart', async () => {
  await expect(cli('eu', `region add us ${federation.addressesOf('us')[0]}`)).rejects.toThrow('not signed by a trusted CA');
  await expect(eu.regions.add('mars', federation.addressesOf('ap'))).rejects.toThrow('belongs to the region ap, not to mars');
  expect((await eu.regions.list()).regions).toEqual([]);
  await federation.certify('us');
  await until(() => federation.cluster('us').member(1).log.includes('a new certificate of the region is in use'));
  await federation.federate();
});

test('a write at a copy goes to the home, and a third region reads it', async () => {
  await cli('eu', 'placement set payments/ --home eu --copies all');
  await cli('us', 'set payments/prod LOG_LEVEL=debug --create');
  expect(await read(ap, 'payments/prod')).toBe('debug');
  expect(await cli('ap', 'get payments/prod --consistency eventual --max-lag 1s')).toContain('debug');
  expect(await cli('eu', 'region status')).toContain('payments/');
});

/** Writes a name, a plain value and a secret that occur nowhere else. Returns a search for them. */
async function plant(prefix: string, mark: string) {
  const planted = new PlantedSecrets(mark, 3);
  const [name, value, secret] = planted.values as [string, string, string];
  await eu.environments.create(prefix + name, { variables: { A: { value, secret: false }, B: { value: secret, secret: true } } });
  const kindsIn = (found: readonly Set<string>[]): string[] =>
    ['name', 'value', 'secret'].filter((_, at) => found.some((set) => set.has(planted.values[at]!)));
  return {
    traffic: () => kindsIn([planted.in(federation.traffic.bytes())]),
    disk: (region: string) => {
      const cluster = federation.cluster(region);
      return kindsIn([...planted.inFolder(cluster.directory).values(), planted.in(Buffer.from(cluster.member(1).log))]);
    },
  };
}

test('names and values that must stay reach neither the traffic nor the disk of another region, and no disk has a plain secret', async () => {
  const before = await plant('customers/', 'before');
  await cli('eu', 'placement set customers/ --home eu --stay eu');
  await expect(eu.regions.setPlacement('customers/', { copies: ['ap'] })).rejects.toThrow('does not have the jurisdiction eu');
  const after = await plant('customers/', 'after');
  const copied = await plant('payments/', 'copied');
  await write(eu, 'payments/last', 'last');
  await arrived(ap, 'payments/last', 'last');
  await ap.regions.status();
  await expect(read(ap, 'customers/any')).rejects.toThrow('customers/ must stay in the jurisdiction eu');

  for (const kept of [before, after])
    expect([kept.traffic(), kept.disk('ap'), kept.disk('eu')]).toEqual([[], [], ['name', 'value']]);
  expect(copied.traffic()).toEqual(['name', 'value', 'secret']);
  expect(copied.disk('ap')).toEqual(['name', 'value']);
});

test('a region that is cut off serves eventual reads, stops no move, and catches up', async () => {
  await write(ap, 'payments/cut', 'before');
  federation.cut('ap');
  await cli('eu', 'placement move payments/ --to us');
  await write(eu, 'payments/cut', 'after');
  expect(await read(ap, 'payments/cut', 'eventual')).toBe('before');
  federation.heal();
  await arrived(ap, 'payments/cut', 'after');
  await federation.settled('payments/', 'us');
  expect(await cli('eu', 'conflicts list')).not.toContain('payments/');
});

test('after kill -9 of the home and a copy, the copy receives the write that it missed', async () => {
  await federation.kill('ap');
  await write(us, 'payments/killed', 'acknowledged');
  await federation.kill('us');
  expect(await read(eu, 'payments/prod', 'eventual')).toBe('debug');
  await Promise.all([federation.restart('us'), federation.restart('ap')]);
  await arrived(ap, 'payments/killed', 'acknowledged');
});

test('a member of a federation stops gracefully, and does not start without its region', async () => {
  const cluster = federation.cluster('eu');
  expect(await cluster.end(1, 'SIGTERM')).toBe(0);
  hasRegionFlags = false;
  const member = cluster.startMember(1);
  expect(await cluster.exited(1, 100_000)).toBe(2);
  await until(() => member.log.includes('the region eu of a federation, but distributed.region is not set'));
});
