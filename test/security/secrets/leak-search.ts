import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { text as textOf } from 'node:stream/consumers';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { all } from '../../support/all-items.ts';
import { PlantedSecrets } from './planted.ts';
import { type CatchUp, environmentCount, secretCount, type UsedCluster, useSecrets } from './used-secrets.ts';

/** The contents of the data directories. The members are suspended, so that no file is missed. */
export function searched({ cluster }: UsedCluster, planted: PlantedSecrets): Map<string, Set<string>> {
  for (const { id } of cluster.members) cluster.signal(id, 'SIGSTOP');
  try {
    return planted.inFolder(cluster.directory);
  } finally {
    for (const { id } of cluster.members) cluster.signal(id, 'SIGCONT');
  }
}

/** Uses a new connection, because an existing one may have been closed during the search. */
async function metricsAt(port: number): Promise<string> {
  const [response] = (await once(get({ host: '127.0.0.1', port, path: '/metrics', agent: false }), 'response')) as [
    IncomingMessage,
  ];
  return textOf(response);
}

/** Everything that the members store or display, except for the places where secrets belong. */
export async function leaks(used: UsedCluster, planted: PlantedSecrets): Promise<string[]> {
  const found = [...searched(used, planted), ...planted.inFolder(used.left)].map(([path, secrets]) => `${path}: ${secrets.size}`);
  for (const { id, log, metricsPort, process: running } of used.cluster.members) {
    const metrics = await metricsAt(metricsPort);
    const places = { log, metrics };
    for (const [place, shown] of Object.entries(places))
      if (planted.in(Buffer.from(shown)).size > 0) found.push(`${place} of member ${id}`);
    if (planted.inProcess(running!.pid!).size > 0) found.push(`process of member ${id}`);
  }
  if (planted.inCommandLines().size > 0) found.push('command lines');
  return found;
}

export function encryptedSecretsTest(catchUp: CatchUp): void {
  test('secrets are in no file, log, metric or command line of a member and in no backup, cache or home directory, and can all be read', async () => {
    const planted = new PlantedSecrets('sealed', secretCount);
    const used = await useSecrets(planted, false, catchUp);
    const { client, targets } = used;
    await until(async () => (await client.cluster.keys()).resealedDataKeyId === 2, 60_000);
    const { variables: linked } = (await client.environments.get('shop/linked', { view: 'full' })).environment;
    expect(linked.map(({ value }) => value)).toEqual([planted.values[1], planted.values.slice(2, 4).join(':')]);
    expect(await leaks(used, planted)).toEqual([]);
    const shown = new Set<string>();
    for (let i = 0; i < environmentCount; i++) {
      const changes = await all(client.environments.history(`shop/e${i}`, { view: 'full' }));
      for (const { variables } of changes)
        for (const { before, after } of variables)
          for (const side of [before, after]) if (side?.value != null) shown.add(side.value);
    }
    expect(planted.values.filter((text) => !shown.has(text))).toEqual([]);
    // The targets of mirrors contain the secrets.
    expect(planted.inFolder(targets).size).toBeGreaterThan(0);
  }, 600_000);
}
