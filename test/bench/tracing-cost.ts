/**
 * Compares the processor time of members with tracing off, and with tracing on while no call is sampled. Two clusters take turns,
 * because the option needs a restart. Usage, after a build: npx node -C @env-cli/source test/bench/tracing-cost.ts [SECONDS_FOR_EACH_LINE]
 */
import { execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { connect } from '@env-cli/client';

import { LocalCluster } from '../support/cluster.ts';
import { load, tlsOf, warmUp } from './access-cost.ts';
import { type AccessLine, accessLines } from './access-lines.ts';
import type { AccessLoadStart } from './access-messages.ts';
import { percentages } from './access-report.ts';
import { estimate } from './interleaved.ts';
import { median } from './measurement.ts';
import { seed } from './our-cluster.ts';
import { environmentsCount } from './payload.ts';
import { figure, textTable } from './text-table.ts';

type Side = Omit<AccessLoadStart, 'line'>;

const measureMs = Number(process.argv[2] ?? 15) * 1_000;
if (!(measureMs > 0)) throw new Error('the argument must be the seconds for each line, such as 15');
/** Processor time of the members in one measurement. */
const sliceUs = 100_000;
const lineIds = new Set(['W2 unary 128', 'W3 SDK', 'R1 unary 128', 'R1 SDK']);

const directory = mkdtempSync(join(tmpdir(), 'env-cli-tracing-'));
const certs = join(directory, 'certs');
const clusters: LocalCluster[] = [];
let exports = 0;
const receiver = createServer((request, response) => {
  exports++;
  request.resume().on('end', () => response.end('{}'));
});
try {
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  execFileSync(process.execPath, ['dist/lib/env-cli.js', 'certs', 'create', certs, '--user', 'bench']);
  const endpoint = `--tracing-endpoint=http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
  // With 0, members would not draw a random number for each call.
  const sides = [await start([]), await start([endpoint, '--tracing-sample-one-in=1000000000', '--tracing-slow-after=1m'])];
  const rows: string[][] = [];
  for (const line of accessLines.filter(({ id }) => lineIds.has(id))) rows.push(await measure(line, sides));
  const table = textTable(['', 'rounds', 'off: µs each', 'on: µs each', 'difference (95 % range)'], rows);
  process.stdout.write(
    `${table}\nRequests with spans: ${exports}. The range omits differences between two starts of a cluster.\n`,
  );
} finally {
  await Promise.all(clusters.map((cluster) => cluster.close()));
  receiver.close();
  rmSync(directory, { recursive: true });
}

function memberFlags(id: number): string[] {
  return [`--tls-ca=${certs}/ca.pem`, `--tls-cert=${certs}/member-${id}.pem`, `--tls-key=${certs}/member-${id}-key.pem`];
}

async function start(flags: readonly string[]): Promise<Side> {
  const cluster = await LocalCluster.start({ flags, memberFlags });
  clusters.push(cluster);
  const tls = tlsOf(certs, 'bench');
  const client = await connect(cluster.addresses, { tls, timeoutMs: 60_000 });
  try {
    await seed(client, 'write', environmentsCount);
    const { leaderId } = await client.cluster.status();
    const members = cluster.members.toSorted((a, b) => Number(b.id === leaderId) - Number(a.id === leaderId));
    return {
      tls,
      addresses: members.map(({ apiAddress }) => apiAddress).join(','),
      members: members.map((member) => member.process!.pid!),
    };
  } finally {
    await client.close();
  }
}

async function measure(line: AccessLine, sides: readonly Side[]): Promise<string[]> {
  const children = sides.map((side) =>
    fork(new URL('./access-load-child.ts', import.meta.url), [JSON.stringify({ line, ...side })]),
  );
  try {
    const callUs = await Promise.all(children.map((child) => warmUp(child, line)));
    const operations = Math.max(line.inFlight, Math.round(sliceUs / Math.min(...callUs)));
    const rounds: [off: number, on: number][] = [];
    for (const endMs = performance.now() + measureMs; performance.now() < endMs;) {
      const round: [number, number] = [0, 0];
      for (const side of rounds.length % 2 === 0 ? [0, 1] : [1, 0])
        round[side] = (await load(children[side]!, operations)).membersUs;
      rounds.push(round);
    }
    const ratio = estimate(rounds, (some) => median(some.map(([off, on]) => on / off)));
    return [
      line.id,
      String(rounds.length),
      ...[0, 1].map((side) => figure(median(rounds.map((round) => round[side]!)))),
      percentages(ratio),
    ];
  } finally {
    for (const child of children) child.kill('SIGKILL');
  }
}
