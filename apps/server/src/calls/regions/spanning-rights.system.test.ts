import { create, fromBinary } from '@bufbuild/protobuf';
import { Environments, type WatchResponse, WatchRequestSchema, WatchResponseSchema } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { noCertificate } from '../../base/tls/certificate-identity.ts';
import { WatchController } from '../../features/environments/watch/watch.controller.ts';
import { changeAccess, grantOf, switchAccessOn } from '../../testing/access-rules.ts';
import { InProcessCall } from '../../testing/in-process-calls.ts';
import { setOperation } from '../../testing/operations.ts';
import { PlacedRegions } from '../../testing/placed-regions.ts';
import { CallPath } from '../call-path.ts';
import { pathOf } from './region-calls.ts';

const names = ['p/both/a', 'p/called/a', 'p/home/a'];
let regions: PlacedRegions;

beforeAll(async () => {
  regions = await PlacedRegions.start(['eu', 'us']);
  await regions.place('p/', { copyCount: 1, slotCount: 1 });
  await switchAccessOn(
    regions.all.get('eu').member,
    ['p/both/', 'p/home/'].map((prefix) => grantOf('alice', 'maintainer', prefix)),
  );
  await switchAccessOn(regions.all.get('us').member, [
    grantOf('bob', 'viewer'),
    ...['p/both/', 'p/called/'].map((prefix) => grantOf('alice', 'viewer', prefix)),
  ]);
});
afterAll(() => regions.close());

function writeSecrets(value: string): Promise<unknown> {
  return regions.callAs('root', 'eu', 'write', { operations: names.map((name) => setOperation(name, { A: value }, true)) });
}

/** The events of a watch in us, without its progress. */
async function* watchAs(principal: string): AsyncGenerator<WatchResponse['event'], undefined> {
  const { modules } = regions.all.get('us').server;
  const call = new InProcessCall(pathOf(Environments.method.watch), 60_000, {
    ...noCertificate,
    hasCertificate: true,
    principal,
  });
  const requests = [
    create(WatchRequestSchema, {
      watchId: 1n,
      action: { case: 'start', value: { scope: { case: 'prefix', value: '' }, spanRegions: true } },
    }),
  ];
  const inbox = {
    cancelled: false,
    next: () => Promise.resolve(requests.shift() ?? null),
    close: () => undefined,
    onCancelled: () => undefined,
  };
  for await (const bytes of modules.get(WatchController).watch(inbox, await modules.get(CallPath).open(call))) {
    const { event } = fromBinary(WatchResponseSchema, bytes);
    if (event.case !== 'progress') yield event;
  }
}

async function endOf(events: ReturnType<typeof watchAs>): Promise<string> {
  let message = '';
  for await (const event of events) if (event.case === 'ended') ({ message } = event.value.status!);
  return message;
}

const list = (principal: string) => regions.callAs(principal, 'us', 'list', { options: { home: '*' } });

test('a list over regions shows only what the rules of both regions allow', async () => {
  await writeSecrets('1');
  expect((await list('alice')).environments).toMatchObject([{ name: 'p/both/a', variables: [{ valueHash: '' }] }]);
  await expect(list('bob')).rejects.toThrow('in the region eu');
});

test('a watch over regions needs its right in the other region too', async () => {
  expect(await endOf(watchAs('bob'))).toContain('in the region eu');
});

test.each(['eu', 'us'])(
  'a watch over regions shows only what both regions allow, and ends when the rights change in %s',
  async (region) => {
    const events = watchAs('alice');
    expect((await events.next()).value?.case).toBe('started');
    await writeSecrets(region);
    expect((await events.next()).value?.value).toMatchObject({
      changes: [{ environment: 'p/both/a', variables: [{ after: { valueHash: '' } }] }],
    });
    await changeAccess(regions.all.get(region).member, [{ kind: 'give', grant: grantOf('alice', 'viewer', 'p/more/') }]);
    expect(await endOf(events)).toContain('your rights have changed');
  },
);
