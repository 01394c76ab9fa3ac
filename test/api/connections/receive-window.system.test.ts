import { describe, expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { loopback } from '../../support/cluster.ts';
import { HoldingProxy } from '../../support/holding-proxy.ts';

const valueBytes = 256 * 1024;
/** 1 MiB of variables. */
const variables = Object.fromEntries(
  ['A', 'B', 'C', 'D'].map((name) => [name, { value: name.repeat(valueBytes), noGuess: true }]),
);
const bytes = 4 * valueBytes;

/** One proxy for the API of the member, and one for its peer port. */
const proxies: HoldingProxy[] = [];
const { client } = await useCluster({
  network: {
    ...loopback,
    reachedBy: async (_memberId, listen) => {
      const each = closedAtEnd(await HoldingProxy.to(Number(listen.split(':')[1])));
      proxies.push(each);
      return `127.0.0.1:${each.port}`;
    },
  },
});
const proxy = proxies[0]!;
// These calls open the streams and the session.
await client.environments.create('large');
await client.environments.get('large');

describe('1 MiB crosses a connection in one round trip', () => {
  test('a member receives a write of 1 MiB although the client receives nothing meanwhile', async () => {
    proxy.hold('server');
    const written = client.environments.set('large', variables);
    await proxy.sent('client', bytes);
    proxy.release();
    expect(await written).toMatchObject({ changed: true });
  });

  test('a client receives an environment of 1 MiB although the member receives nothing meanwhile', async () => {
    // The response has more than 1 KiB. Its first bytes show that the member has received the request.
    proxy.hold('client', 1024);
    const read = client.environments.get('large');
    await proxy.sent('server', bytes);
    proxy.release();
    const { environment } = await read;
    expect(environment.variables.map(({ value }) => value?.length)).toEqual([valueBytes, valueBytes, valueBytes, valueBytes]);
  });
});
