import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join, resolve } from 'node:path';

import { shellWord } from '@env-cli/support';

import { defaultDataDir, regionsDirectory } from './settings.ts';

const host = '127.0.0.1';
const requestCharactersMax = 1_024;
const connectionsMax = 16;
const waitMsMax = 10_000;
const confirmation = 'done';
const refusal = 'failed';

/** Only the user of the trial can read this file, and each request must contain its key. */
interface ControlFile {
  readonly port: number;
  readonly key: string;
  /** The regions of a trial with regions, or the API addresses of one with clouds. */
  readonly names: readonly string[];
}

function controlPath(directory: string): string {
  return join(directory, 'env-cli-control.json');
}

/** Serves `env-cli trial`. `execute` returns whether it has executed a request. Returns a function that stops the server. */
export async function serveControl(
  directory: string,
  names: readonly string[],
  execute: (request: string) => Promise<boolean>,
): Promise<() => void> {
  const key = randomBytes(16).toString('hex');
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    let request = '';
    socket.on('error', () => undefined).setTimeout(waitMsMax, () => socket.destroy());
    socket.on('data', (bytes) => (request += String(bytes)).length > requestCharactersMax && socket.destroy());
    socket.on('end', () => {
      if (!request.startsWith(`${key} `)) socket.destroy();
      else void execute(request.slice(key.length + 1)).then((isDone) => socket.end(isDone ? confirmation : refusal));
    });
  });
  server.maxConnections = connectionsMax;
  await once(server.listen(0, host).unref(), 'listening');
  const file: ControlFile = { port: (server.address() as AddressInfo).port, key, names };
  writeFileSync(controlPath(directory), JSON.stringify(file), { mode: 0o600 });
  return () => {
    server.close();
    rmSync(controlPath(directory), { force: true });
  };
}

/** Sends a request to the trial that runs in a directory. Resolves to null if none runs there. */
export async function askControl(
  directory: string,
  request: string,
): Promise<{ readonly names: readonly string[]; readonly isDone: boolean } | null> {
  try {
    const { port, key, names } = JSON.parse(readFileSync(controlPath(directory), 'utf8')) as ControlFile;
    const socket = connect({ host, port, signal: AbortSignal.timeout(waitMsMax) }).end(`${key} ${request}`);
    for await (const reply of socket.setEncoding('utf8'))
      return reply === confirmation || reply === refusal ? { names, isDone: reply === confirmation } : null;
    return null;
  } catch {
    return null;
  }
}

/** Whether the port of a trial accepts connections. It also does while the trial is suspended, and cannot respond. */
export async function isControlOpen(directory: string): Promise<boolean> {
  try {
    const { port } = JSON.parse(readFileSync(controlPath(directory), 'utf8')) as ControlFile;
    const socket = connect({ host, port, signal: AbortSignal.timeout(waitMsMax) });
    await once(socket, 'connect');
    socket.destroy();
    return true;
  } catch {
    return false;
  }
}

/** Cuts a region of a running trial off, or heals all cuts if `region` is null. Returns the problem, or null. */
export async function controlTrial(region: string | null, dataDir: string = defaultDataDir): Promise<string | null> {
  const reply = await askControl(regionsDirectory(dataDir), region === null ? '' : region || ' ');
  if (reply === null)
    return `no trial of regions runs in ${resolve(dataDir)}. Start one with 'env-cli start --regions eu,us,ap', or name its --data-dir`;
  return reply.isDone ? null : `the trial has no region ${shellWord(region ?? '')}. Use one of ${reply.names.join(', ')}`;
}
