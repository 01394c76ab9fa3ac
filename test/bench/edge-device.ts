import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';
import { pipeline } from 'node:stream';

import type { Client } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { freePorts } from '../../apps/server/src/testing/free-ports.ts';

import type { LocalCluster } from '../support/cluster.ts';

export const cliProgram = resolve('dist/lib/env-cli.js');
const names = Array.from({ length: 1000 }, (_, at) => `shops/large/device-${at}`);
const dayMs = 86_400_000;
const waitMs = 120_000;

/** One agent with 1,000 environments of 20 variables: its first start, two starts without a network, and its return. */
export async function measureDevice(cluster: LocalCluster, admin: Client, folder: string): Promise<object> {
  const change = async (count: number): Promise<void> => {
    const writes = names.slice(0, count).map((name) => {
      const variables = Array.from({ length: 20 }, (_, at) => [
        `SETTING_${at}`,
        { value: randomBytes(16).toString('hex'), secret: at < 4 },
      ]);
      return admin.environments.set(name, Object.fromEntries(variables), { createIfAbsent: true });
    });
    await admin.cluster.compact((await Promise.all(writes)).at(-1)!.revision);
  };
  let isOnline = true;
  let receivedBytes = 0;
  // Without a network, packets get no response. That is slower than a refused connection.
  const relay = createServer((socket) => {
    if (!isOnline) {
      socket.on('error', () => undefined).resume();
      return;
    }
    const member = connect(Number(cluster.member(1).apiAddress.split(':')[1]), '127.0.0.1');
    pipeline(socket, member, socket, () => undefined);
    member.on('data', (bytes) => (receivedBytes += bytes.length));
  }).unref();
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  writeFileSync(join(folder, 'key'), randomBytes(32), { mode: 0o600 });
  const [port] = await freePorts(1);
  const connection = `-e 127.0.0.1:${(relay.address() as AddressInfo).port} --ca ca.pem --token-file token`;
  const words =
    `agent shops/large/ ${connection} --listen 127.0.0.1:${port} --no-password --cache-dir cache --cache-key-file key --max-age 30d`.split(
      ' ',
    );
  const get = async (path: string): Promise<Response | null> => {
    const response = await fetch(`http://127.0.0.1:${port}/${path}`, { headers: { 'X-Env-Cli-Agent': 'true' } }).catch(
      () => null,
    );
    await response?.arrayBuffer();
    return response?.ok === true ? response : null;
  };
  const header = async (name: string): Promise<unknown> => (await get(`v1/environments/${names[0]}`))?.headers.get(name);
  const cacheBytes = (): number => globSync(join(folder, 'cache/*.prefix')).reduce((sum, path) => sum + statSync(path).size, 0);

  const start = async (source: 'cluster' | 'cache', offsetMs: number): Promise<object> => {
    [isOnline, receivedBytes] = [source === 'cluster', 0];
    const [startMs, bytesBefore] = [performance.now(), cacheBytes()];
    const clock = `--import=data:text/javascript,const{now}=Date;Date.now=()=>now()+(${offsetMs})`;
    const agent = spawn(process.execPath, [...(offsetMs === 0 ? [] : [clock]), cliProgram, ...words], {
      cwd: folder,
      env: {},
      stdio: 'ignore',
    });
    const exited = once(agent, 'exit');
    let privateKiB = 0;
    const sampling = setInterval(() => {
      privateKiB = Math.max(privateKiB, Number(/RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${agent.pid}/status`, 'utf8'))?.[1]));
    }, 20);
    let figures: object;
    try {
      await until(async () => (await get('readyz')) !== null, waitMs);
      const readyMs = Math.round(performance.now() - startMs);
      await until(async () => (await header('x-env-cli-source')) === source, waitMs);
      for (let round = 0; round < 10; round++) for (const name of names) assert.ok(await get(`v1/environments/${name}`));
      figures = { readyMs, ageSeconds: Number(await header('age')), privateMiBMax: Math.ceil(privateKiB / 1024), receivedBytes };
    } finally {
      clearInterval(sampling);
      agent.kill();
      await exited;
    }
    return { ...figures, cacheGrowthBytes: cacheBytes() - bytesBefore };
  };

  await change(names.length);
  const first = await start('cluster', 0);
  const after14Days = await start('cache', 14 * dayMs);
  const in1970 = await start('cache', -Date.now());
  await change(10);
  const after10Changes = await start('cluster', 0);
  await change(names.length);
  return { first, after14Days, in1970, after10Changes, after1000Changes: await start('cluster', 0) };
}
