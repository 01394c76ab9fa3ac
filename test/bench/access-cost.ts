import { type ChildProcess, execFile, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { type AccessMode, type Client, connect, type TlsOptions } from '@env-cli/client';

import { LocalCluster } from '../support/cluster.ts';
import { type AccessLine, accessLines } from './access-lines.ts';
import { accessRules, adminName, callerName } from './access-rules.ts';
import type { AccessLoadCommand, AccessLoadStart, Slice } from './access-messages.ts';
import { ordersOf } from './interleaved.ts';
import type { BenchOptions } from './options.ts';
import { seed } from './our-cluster.ts';
import { environmentsCount, largeEnvironmentsCount } from './payload.ts';

const run = promisify(execFile);

/** Processor time of the members in one measurement, in microseconds. Short ones share the disturbance from other programs. */
const sliceUs = 100_000;
/** Share of these calls that precedes each measurement, because members read the rules after a change of the mode. */
const settleShare = 0.2;
/** Load before the first measurement of a line, in milliseconds. */
const warmMs = 2_000;
/** Number of changes in one call. */
const editsMax = 100;
/** Number of calls of each concurrent caller in one step of the warm-up. */
const warmCallsFactor = 3;
/** Time limit for the reply of a load, in milliseconds. */
const replyMs = 60_000;

const modes: readonly AccessMode[] = ['off', 'dry-run', 'on'];

/** One measurement for each mode. */
export type AccessRound = Readonly<Record<AccessMode, Slice>>;

export interface LineCost {
  readonly line: AccessLine;
  readonly rounds: readonly AccessRound[];
}

/** Measures the chosen lines with each mode of access control in turn, on one cluster with TLS. `report` receives each result. */
export async function measureAccessCost(
  directory: string,
  { only, measureMs }: Pick<BenchOptions, 'only' | 'measureMs'>,
  report: (cost: LineCost) => void,
): Promise<void> {
  const certs = join(directory, 'certs');
  await run(process.execPath, ['dist/lib/env-cli.js', 'certs', 'create', certs, '--user', adminName]);
  await run(process.execPath, ['dist/lib/env-cli.js', 'certs', 'user', callerName, '--directory', certs]);
  const memberFlags = (id: number): string[] => [
    `--tls-ca=${join(certs, 'ca.pem')}`,
    `--tls-cert=${join(certs, `member-${id}.pem`)}`,
    `--tls-key=${join(certs, `member-${id}-key.pem`)}`,
  ];
  const cluster = await LocalCluster.start({ directory, memberFlags });
  try {
    const admin = await connect(cluster.addresses, { tls: tlsOf(certs, adminName), timeoutMs: 60_000 });
    try {
      await prepare(admin, only);
      const { leaderId } = await admin.cluster.status();
      const members = cluster.members.toSorted((a, b) => Number(b.id === leaderId) - Number(a.id === leaderId));
      const start = {
        addresses: members.map(({ apiAddress }) => apiAddress).join(','),
        tls: tlsOf(certs, callerName),
        members: members.flatMap((member) => member.process?.pid ?? []),
      };
      for (const line of accessLines.filter(({ work }) => only.has(work)))
        report(await measureLine(admin, { line, ...start }, measureMs));
    } finally {
      await admin.close();
    }
  } finally {
    await cluster.close();
  }
}

export function tlsOf(certs: string, user: string): TlsOptions {
  return {
    caFile: join(certs, 'ca.pem'),
    certFile: join(certs, `user-${user}.pem`),
    keyFile: join(certs, `user-${user}-key.pem`),
  };
}

/** Creates the environments and the rules. */
async function prepare(admin: Client, only: BenchOptions['only']): Promise<void> {
  await seed(admin, 'write', environmentsCount);
  if (only.has('R1')) await seed(admin, 'write-secret', environmentsCount);
  if (only.has('R3')) await seed(admin, 'write-100', largeEnvironmentsCount);
  await admin.access.change([{ give: { subject: adminName, role: 'admin', namespace: '*', environments: '' } }]);
  const edits = accessRules();
  for (let at = 0; at < edits.length; at += editsMax) await admin.access.change(edits.slice(at, at + editsMax));
}

async function measureLine(admin: Client, start: AccessLoadStart, measureMs: number): Promise<LineCost> {
  const { line } = start;
  const child = fork(new URL('./access-load-child.ts', import.meta.url), [JSON.stringify(start)]);
  try {
    const operations = Math.max(line.inFlight, Math.round(sliceUs / (await warmUp(child, line))));
    const orders = ordersOf(modes);
    const rounds: AccessRound[] = [];
    const endMs = performance.now() + measureMs;
    while (rounds.length === 0 || performance.now() < endMs) {
      const slices: Partial<Record<AccessMode, Slice>> = {};
      for (const mode of orders[rounds.length % orders.length]!) {
        await admin.access.change([{ setMode: mode }]);
        await load(child, Math.ceil(operations * settleShare));
        slices[mode] = await load(child, operations);
      }
      rounds.push(slices as AccessRound);
    }
    return { line, rounds };
  } finally {
    if (child.exitCode === null && child.signalCode === null) {
      const exited = once(child, 'exit');
      child.kill('SIGKILL');
      await exited;
    }
  }
}

/** Returns the processor time of the members for one call, in microseconds. */
export async function warmUp(child: ChildProcess, { inFlight }: AccessLine): Promise<number> {
  const endMs = performance.now() + warmMs;
  for (;;) {
    const { membersUs } = await load(child, inFlight * warmCallsFactor);
    if (performance.now() > endMs) return membersUs;
  }
}

/** Makes calls and measures them. Rejects if one fails, because a refused call needs less time than the others. */
export async function load(child: ChildProcess, operations: number): Promise<Slice> {
  const reply = once(child, 'message', { signal: AbortSignal.timeout(replyMs) }) as Promise<[Slice]>;
  child.send({ operations } satisfies AccessLoadCommand);
  const [slice] = await reply;
  if (slice.firstFailure !== '') throw new Error(`a call failed: ${slice.firstFailure}`);
  return slice;
}
