import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, connect } from 'node:net';
import { pipeline } from 'node:stream';
import { createServer } from 'node:tls';

import { selfSigned, TestProxy } from '@env-cli/http/testing';
import { expect, test } from '@jest/globals';

import { atEnd, closedAtEnd } from '../../../../../../test/kit/lifetime.ts';
import { underTest } from '../github/testing/under-test.ts';
import { ListWorld } from '../testing/list-world.ts';

test('a mirror reaches its own server through a proxy, and only with the CA that its file names', async () => {
  const proxy = closedAtEnd(await TestProxy.start());
  const world = closedAtEnd(await ListWorld.start(underTest, proxy.env));
  const { cert, key } = selfSigned('DNS:localhost');
  const front = createServer({ cert, key }, (socket) =>
    pipeline(socket, connect(Number(new URL(world.fake.url).port), '127.0.0.1'), socket, () => {}),
  );
  atEnd(() => void front.close());
  await once(front.listen(0, '127.0.0.1'), 'listening');
  const host = `localhost:${(front.address() as AddressInfo).port}`;

  world.writeToken(world.fake.token, `https://${host}`);
  await world.mirror();
  await world.write({ TOKEN: 'first-value' });
  expect([world.fake.requests, world.status?.reason]).toEqual([[], expect.stringContaining('CA_FILE')]);
  writeFileSync(`${world.tokenFile}.pem`, cert);
  writeFileSync(world.tokenFile, `CA_FILE='${world.tokenFile}.pem'\n`, { flag: 'a' });
  await world.scan();
  expect([world.values(), new Set(proxy.reached)]).toEqual([{ TOKEN: 'first-value' }, new Set([host])]);

  // Without TLS, the proxy could read the token.
  world.writeToken(world.fake.token);
  await world.write({ TOKEN: 'second-value' });
  expect([world.values(), new Set(proxy.reached)]).toEqual([{ TOKEN: 'second-value' }, new Set([host])]);
});
