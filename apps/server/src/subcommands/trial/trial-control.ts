import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join, resolve } from 'node:path';

import { shellWord } from '@env-cli/support';

import type { RegionLinks } from './region-links.ts';
import { defaultDataDir, regionsDirectory } from './settings.ts';

const host = '127.0.0.1';
const requestCharactersMax = 128;
const connectionsMax = 16;
const waitMsMax = 10_000;
const confirmation = 'done';

/** Only the user of the trial can read this file, and each request must contain its key. */
interface ControlFile {
  readonly port: number;
  readonly key: string;
  readonly regions: readonly string[];
}

function controlPath(dataDir: string): string {
  return join(regionsDirectory(dataDir), 'control.json');
}

/** Serves `env-cli trial`. Returns a function that stops it. */
export async function serveControl(dataDir: string, regions: readonly string[], links: RegionLinks): Promise<() => void> {
  const key = randomBytes(16).toString('hex');
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    let request = '';
    socket.on('error', () => undefined).setTimeout(waitMsMax, () => socket.destroy());
    socket.on('data', (bytes) => (request += String(bytes)).length > requestCharactersMax && socket.destroy());
    socket.on('end', () => {
      const [given, region = ''] = request.split(' ');
      if (given !== key) return socket.destroy();
      if (region === '') links.heal();
      else links.cut(region);
      return socket.end(confirmation);
    });
  });
  server.maxConnections = connectionsMax;
  await once(server.listen(0, host).unref(), 'listening');
  const file: ControlFile = { port: (server.address() as AddressInfo).port, key, regions };
  writeFileSync(controlPath(dataDir), JSON.stringify(file), { mode: 0o600 });
  return () => {
    server.close();
    rmSync(controlPath(dataDir), { force: true });
  };
}

/** Cuts a region of a running trial off, or heals all cuts if `region` is null. Returns the problem, or null. */
export async function controlTrial(region: string | null, dataDir: string = defaultDataDir): Promise<string | null> {
  const absent = `no trial of regions runs in ${resolve(dataDir)}. Start one with 'env-cli start --regions eu,us,ap', or name its --data-dir`;
  try {
    const { port, key, regions } = JSON.parse(readFileSync(controlPath(dataDir), 'utf8')) as ControlFile;
    if (region !== null && !regions.includes(region))
      return `the trial has no region ${shellWord(region)}. Use one of ${regions.join(', ')}`;
    const socket = connect({ host, port, signal: AbortSignal.timeout(waitMsMax) }).end(`${key} ${region ?? ''}`);
    for await (const reply of socket) return String(reply) === confirmation ? null : absent;
    return absent;
  } catch {
    return absent;
  }
}
