import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { folderOf } from '../../compat/packed-build.ts';
import { type Cluster, type KitOptions, useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { LocalFederation } from '../../regions/federation.ts';
import { Notifier } from './notifier.ts';

async function start(options: KitOptions): Promise<Cluster & { readonly notifier: Notifier }> {
  const cluster = await useCluster(options);
  const notifier = await Notifier.create({ ENV_CLI_ENDPOINT: cluster.addresses });
  await notifier.start();
  return { ...cluster, notifier };
}

test('the state file of a 0.5.0 notifier continues without repeats', async () => {
  const { addresses, client } = await useCluster({ needs: 'signals' });
  const notifier = await Notifier.create({ ENV_CLI_ENDPOINT: addresses }, { isProcess: true });
  const { environments, protections, requests } = client;
  const at = new Date(Date.now() + 3_600_000);
  await environments.create('payments/prod');
  await environments.create('payments/free');
  await protections.put([{ scope: 'payments/prod', selfApproval: true }]);
  const { program } = notifier;
  notifier.program = join(folderOf('level-5-5b21c1f'), 'dist/cli.js');
  await notifier.start();
  await notifier.stop();
  const { number } = (await environments.set('payments/prod', { A: '1' }, { at })).request!;
  await requests.approve(number, (await requests.show(number)).nonce);
  await environments.set('payments/free', { A: '1' }, { at });
  await notifier.start();
  await notifier.event('request.submitted', { number: number + 1 });
  await notifier.stop();

  notifier.program = program;
  await environments.set('payments/free', { A: '2' });
  await notifier.start();
  await notifier.event('request.outdated', { number: number + 1 });
  await requests.close(number);
  await protections.delete(['payments/prod']);
  await notifier.event('protection.deleted', { scope: 'payments/prod' });
  await protections.put([{ scope: 'payments/', selfApproval: true }]);
  await requests.close(number + 1);
  await notifier.event('protection.created');
  await notifier.event('request.closed', { number: number + 1 });
  const actions = notifier.receiver.accepted.map(({ type }) => type.split('.')[1]!).filter((action) => action !== 'raised');
  expect(actions.toSorted().join(' ')).toBe('approved changed closed closed created deleted outdated submitted submitted');
});

test('a restore causes a gap, and later changes and requests follow', async () => {
  const { admin, client, folder, processes, restore, notifier } = await start({ needs: 'signals' });
  const at = new Date(Date.now() + 3_600_000);
  await client.environments.create('payments/prod');
  await writeFile(join(folder, 'a.backup'), await client.cluster.backup());
  await client.environments.set('payments/prod', { A: '1' }, { at });
  await notifier.event('request.submitted', { reason: '' });
  await processes.end(1, 'SIGTERM');
  await restore(join(folder, 'a.backup'), `--master-key-file=${processes.masterKeyFile}`);
  await notifier.event('gap', { cause: 'restored' });
  const restored = await admin.client();
  await restored.environments.set('payments/prod', { B: '1' }, { reason: 'later' });
  const { request } = await restored.environments.set('payments/prod', { A: '2' }, { at, reason: 'later' });
  await notifier.event('environment.changed', { reason: 'later' });
  expect((await notifier.event('request.submitted', { reason: 'later' })).data['number']).toBe(request!.number);
});

test('at a copy, a notifier reports once that requests need the home, and sends the changes', async () => {
  const federation = closedAtEnd(await LocalFederation.start({ regions: ['eu', 'us'] }));
  await federation.client('eu').regions.setPlacement('payments/');
  await federation.settled('payments/', 'eu');
  const notifier = await Notifier.create({ ENV_CLI_ENDPOINT: federation.cluster('us').addresses });
  await notifier.start();
  await federation.client('eu').environments.create('payments/prod', { reason: 'at home' });
  await notifier.event('environment.changed', { environment: 'payments/prod', reason: 'at home' });
  await until(() => ['requests', 'returns'].every((part) => notifier.log.includes(`${part} are not sent`)));
  expect(notifier.log.match(/\w+ are (not sent|delayed): \w+ \w+/g)?.toSorted()).toEqual([
    'requests are not sent: another region',
    'returns are not sent: another region',
  ]);
});
