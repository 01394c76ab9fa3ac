import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { userAt } from '../../kit/user.ts';
import { PlantedSecrets } from './planted.ts';

const rounds = 25;

const { client, folder, processes } = await useCluster({ members: 3 });
/** A client for each member, which does not follow the leader. */
const each = await Promise.all(processes.members.map(({ apiAddress }) => userAt(apiAddress).client({ followLeader: false })));

/** The files of the members that contain a planted secret. The members are suspended. */
function filesWith(planted: PlantedSecrets): string[] {
  for (const { id } of processes.members) processes.signal(id, 'SIGSTOP');
  try {
    return [...planted.inFolder(folder).keys()];
  } finally {
    for (const { id } of processes.members) processes.signal(id, 'SIGCONT');
  }
}

test('a secret that is written while its variable is marked as secret reaches no disk in plain text', async () => {
  const planted = new PlantedSecrets('turn', rounds);
  await client.environments.create('turn');
  for (const [round, text] of planted.values.entries()) {
    const name = `KEY_${round}`;
    await Promise.all([
      client.environments.set('turn', { [name]: { value: 'first', secret: true } }),
      client.environments.set('turn', { [name]: { value: text, noGuess: true } }),
    ]);
  }
  const { environment } = await client.environments.get('turn', { consistency: 'strong' });
  expect(environment.variables.map(({ secret }) => secret)).toEqual(planted.values.map(() => true));
  expect(filesWith(planted)).toEqual([]);
});

test('a secret that is written through one member and marked through another keeps its type and reaches no disk in plain text', async () => {
  const planted = new PlantedSecrets('member', rounds);
  await client.environments.create('member');
  for (const [round, text] of planted.values.entries()) {
    const name = `KEY_${round}`;
    await each[round % 3]!.environments.set('member', { [name]: { value: 'first', secret: true, type: 'string' } });
    await each[(round + 1) % 3]!.environments.set('member', { [name]: text });
  }
  const { environment } = await client.environments.get('member', { consistency: 'strong', view: 'full' });
  expect(
    environment.variables.map(({ value, type }) => ({ value, type })).toSorted((a, b) => (a.value! < b.value! ? -1 : 1)),
  ).toEqual(planted.values.map((value) => ({ value, type: 'string' })));
  expect(filesWith(planted)).toEqual([]);
});

test('a condition never writes the value of a secret to a disk, even while its variable is marked as secret', async () => {
  const planted = new PlantedSecrets('condition', rounds);
  await client.environments.create('condition', { variables: { OTHER: '' } });
  for (const [round, value] of planted.values.entries()) {
    const variable = `KEY_${round}`;
    await client.environments.set('condition', { [variable]: { value: 'first', noGuess: true } });
    await Promise.allSettled([
      client.environments.set('condition', { [variable]: { value, secret: true } }),
      client.environments.write({
        conditions: [{ kind: 'variable-equals', environment: 'condition', variable, value }],
        operations: [{ kind: 'set', environment: 'condition', variables: { OTHER: String(round) } }],
      }),
    ]);
  }
  expect(filesWith(planted)).toEqual([]);
});

test('the search finds a value that is declared as not secret', async () => {
  const planted = new PlantedSecrets('declared', 1);
  await client.environments.create('declared', { variables: { PLAIN: { value: planted.values[0]!, secret: false } } });
  expect(filesWith(planted)).not.toEqual([]);
});
