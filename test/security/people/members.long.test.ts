import { randomBytes } from 'node:crypto';

import type { EnvCliError } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { all } from '../../support/all-items.ts';
import { secretOf } from './team.ts';

const triesCount = 200;
const triesPerLeader = 10;

test('a login link that is used at two members at once gives exactly one login, also while the leader changes or dies', async () => {
  const { client, addresses, as, processes } = await useCluster({ members: 3, access: true });
  // Each stranger knows one member, and waits while that one restarts.
  const strangers = await Promise.all(
    addresses.split(',').map((address) =>
      as(null)
        .with({ env: { ENV_CLI_ENDPOINT: address } })
        .client({ followLeader: false, connectTimeoutMs: 120_000, timeoutMs: 120_000 }),
    ),
  );
  const changeLeader = async (kills: boolean): Promise<void> => {
    const { leaderId } = await client.cluster.status();
    if (!kills) return void (await client.cluster.transferLeader((leaderId % 3) + 1).catch(() => undefined));
    await processes.end(leaderId, 'SIGKILL');
    await processes.startStopped();
  };
  for (let n = 0; n < triesCount; n++) {
    const name = `person${n}`;
    const secret = secretOf((await client.people.invite(name)).url);
    const fault = n % triesPerLeader === 0 ? changeLeader(n % (4 * triesPerLeader) === 0) : null;
    const outcomes = [n, n + 1].map((at) =>
      strangers[at % 3]!.people.logIn({ secret, loginSecret: randomBytes(32) }).then(
        () => 'login',
        ({ reason, details }: EnvCliError) => details.metadata['cause'] ?? reason,
      ),
    );
    expect([n, ...(await Promise.all(outcomes)).toSorted()]).toEqual([n, 'login', 'used']);
    await fault;
    const [person] = await all(client.people.list(name));
    expect(person!.credentials.filter(({ kind }) => kind === 'login')).toHaveLength(1);
  }
}, 900_000);
