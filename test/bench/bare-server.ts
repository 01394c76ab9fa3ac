import { fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { System } from './load.ts';
import { httpsRequest } from './requests.ts';
import { type UnaryGenerator, unaryLoad } from './unary-load.ts';
import type { OurRun } from './workloads.ts';

/** Starts a bare HTTP/2 server with the certificate of the first member in `certs`. It has only the lines with new connections. */
export async function startBareServer(certs: string, how: UnaryGenerator): Promise<System<OurRun>> {
  const files = ['member-1.pem', 'member-1-key.pem'].map((name) => join(certs, name));
  const child = fork(new URL('./bare-server-child.ts', import.meta.url), files);
  const [port] = (await once(child, 'message')) as [number];
  const target = { leaderAddress: `127.0.0.1:${port}`, pids: [child.pid!] };
  const calls = {
    ca: readFileSync(join(certs, 'ca.pem'), 'utf8'),
    method: 'POST',
    headers: { 'content-type': 'application/grpc', te: 'trailers' },
    requests: [httpsRequest({ path: '/', body: Buffer.alloc(32) })],
    connectsTo: [target.leaderAddress],
  } as const;
  return {
    pids: target.pids,
    open: (run) => Promise.resolve(run.connectsTo === undefined ? null : unaryLoad(target, calls, run, how)),
    close: () => Promise.resolve(void child.kill('SIGKILL')),
  };
}
