/** Many agents without HTTP and cache. Each has its own router and connection, with the options of `env-cli agent`. */
import assert from 'node:assert/strict';
import { subscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { join } from 'node:path';

import { connectRegions } from '@env-cli/client';

import { fleetOptions, rotated } from '../../apps/cli/src/consuming/agent-router.ts';

const [addresses = '', folder = '', count = ''] = process.argv.slice(2);
const startsAtOnce = 25;
const sockets = new Set<Socket>();
subscribe('net.client.socket', (message) => {
  const { socket } = message as { readonly socket: Socket };
  sockets.add(socket.once('close', () => sockets.delete(socket)));
});
process.once('disconnect', () => process.exit(1));

const returns: Promise<void>[] = [];
let isBroken = false;

async function startAgent(): Promise<void> {
  const [started, returned] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  returns.push(returned.promise);
  const access = { tls: { caFile: join(folder, 'ca.pem') }, credentials: { kind: 'file', path: join(folder, 'token') } } as const;
  const router = await connectRegions([{ name: 'eu', addresses: rotated(addresses), ...access }], {
    ...fleetOptions,
    connectTimeoutMs: 3000,
  });
  let wasAway = false;
  const live = await router.follow('shops/all/', {
    onChange: () => {
      const { source, problem } = live.status;
      wasAway ||= isBroken && problem !== null;
      if (source === null || problem !== null) return;
      started.resolve();
      if (wasAway && live.environments.get('shops/all/prices')?.variables[0]?.value === 'return') returned.resolve();
    },
  });
  await started.promise;
  broken.then(() => (wasAway ||= live.status.problem !== null), assert.fail);
}

const broken = once(process, 'message');
await Promise.all(
  Array.from({ length: startsAtOnce }, async () => {
    while (returns.length < Number(count)) await startAgent();
  }),
);
process.send!('started');
await broken;
isBroken = true;
for (const socket of sockets) socket.destroy();
await Promise.all(returns);
process.send!('returned');
