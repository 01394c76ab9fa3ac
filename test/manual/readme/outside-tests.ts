import { join } from 'node:path';

import type { Client, MirrorTarget } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { TestProxy } from '../../../libs/shared/http/src/testing/index.ts';
import { keyServiceProblem, mirrorProviders } from '../../../libs/mirrors/providers/registry/src/index.ts';
import { type KitOptions, useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { atEnd, closedAtEnd } from '../../kit/lifetime.ts';
import { keyCases, targetCases } from './outside-cases.ts';
import {
  missingServers,
  type Routes,
  routesTo,
  type ServerName,
  type Servers,
  startServers,
  stopServers,
} from './outside-world.ts';

/** Maximum time in milliseconds to wait for one event. Shared machines can be slow. */
const waitMs = 90_000;
const testMs = 3 * waitMs;

function testOf(server: ServerName | null): typeof test | typeof test.skip {
  return server !== null && missingServers.includes(server) ? test.skip : test;
}

/**
 * Tests a member of the installed package with every kind of mirror target and every key service. A bundle can break code that works
 * in the clone, and a member loads most of that code only with its first call.
 */
export function describeOutsideCalls(way: 'direct' | 'proxied', installedServer: () => string): void {
  describe('a member of the installed package', () => {
    let folder: string;
    let servers: Servers;

    beforeAll(async () => {
      folder = useFolder();
      servers = await startServers();
      atEnd(() => stopServers(servers));
    }, 600_000);

    test('every kind of target and every key service has a case', () => {
      const providers = Object.values(mirrorProviders).map(({ name }) => name);
      expect(Object.keys(targetCases).toSorted()).toEqual(providers.toSorted());
      // The message lists the form of each key service.
      expect(Object.keys(keyCases)).toEqual(keyServiceProblem('')?.match(/(?<= )\w+(?=:)/g));
    });

    describe(`with ${way} connections`, () => {
      let proxy: TestProxy;
      let routes: Routes;
      let options: KitOptions;
      let client: Client;

      beforeAll(async () => {
        proxy = closedAtEnd(await TestProxy.start());
        routes = await routesTo(servers, join(folder, way));
        for (const relay of routes.relays.values()) closedAtEnd(relay);
        const env = { ...routes.env, ...(way === 'proxied' ? proxy.env : {}) };
        // The package must apply its own settings at the start.
        options = { program: installedServer, shortLived: false, env, flags: routes.flags };
        ({ client } = await useCluster(options));
      });

      const proxiedCount = (port: number | string): number => proxy.reached.filter((each) => each.endsWith(`:${port}`)).length;

      /** A server was called. If a proxy is set, no connection to the server or to its source of tokens has bypassed the proxy. */
      function expectWay(server: ServerName | null): void {
        if (server === null) return;
        expect(routes.relays.get(server)!.connectionCount).toBeGreaterThan(0);
        if (way === 'direct') return;
        for (const name of [server, 'googleTokens'] as const) {
          const { connectionCount, port } = routes.relays.get(name)!;
          expect({ name, bypassed: connectionCount > proxiedCount(port) }).toEqual({ name, bypassed: false });
        }
        // Only the calls for tokens use the own address of this fake.
        if (server === 'azure') expect(proxiedCount(new URL(servers.azure.url).port)).toBeGreaterThan(0);
      }

      for (const [index, [provider, [server, prepare]]] of Object.entries(targetCases).entries()) {
        testOf(server)(
          `a mirror delivers to ${provider}`,
          async () => {
            const name = `${way}-${index + 10}`;
            const { options: given, read, isWatched = false } = await prepare(servers, name, folder);
            await client.environments.create(name, { variables: { MODE: `value-of-${name}` } });
            await client.mirrors.create({
              name,
              prefix: name,
              confirmPrefix: true,
              target: { provider, ...given } as MirrorTarget,
            });
            const hasArrived = async (): Promise<boolean> => JSON.stringify(await read()).includes(`value-of-${name}`);
            let delivery: { readonly state: string; readonly error: string } | undefined;
            // `mirrors.wait` would not end at an error that the mirror retries.
            await until(async () => {
              for await (const { state, error } of client.mirrors.status(name)) delivery = { state, error };
              return delivery !== undefined && (delivery.state !== 'pending' || (isWatched && (await hasArrived())));
            }, waitMs);
            if (!isWatched || delivery?.state !== 'pending') expect(delivery).toEqual({ state: 'synced', error: '' });
            expect(await hasArrived()).toBe(true);
            expectWay(server);
          },
          testMs,
        );
      }

      for (const [kind, [server, createKey]] of Object.entries(keyCases)) {
        testOf(server)(
          `the key service ${kind} holds the master key across a restart`,
          async () => {
            const key = await createKey(servers, `${way}-key`, folder);
            const alone = await useCluster({ ...options, masterKeyFlags: () => [`--master-key-kms=${kind}:${key}`] });
            await alone.client.environments.create('shop', { variables: { KEY: { value: 'hush', secret: true } } });
            await alone.processes.end(1);
            await alone.processes.startStopped();
            const { environment } = await alone.client.environments.get('shop', { view: 'full' });
            expect(environment.variables).toMatchObject([{ value: 'hush' }]);
            expectWay(server);
          },
          testMs,
        );
      }
    });
  });
}
