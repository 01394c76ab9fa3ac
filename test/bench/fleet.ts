import type { ChildProcess } from 'node:child_process';

import { ended, nextEvent, startClient } from './client-process.ts';
import { CpuWatch } from './cpu-watch.ts';
import { changedName, type FleetCommand, type FleetEvent, type FleetStart, secretsOf } from './fleet-messages.ts';
import type { BenchOptions } from './options.ts';
import { quantile } from './quantile.ts';
import { figure, textTable } from './text-table.ts';
import { leaderTerm, measureWatched, replyMsMax, type WatchedCluster } from './watchers.ts';

/** With more processes, the members would get less of the processors. */
const processesCount = 2;
const environments = Array.from({ length: 100 }, (_, n) => `watched/${n}`);
const columns = ['', 'clients', 'failed', 'p50 s', 'last s', 'elections', 'CPU s: members', 'clients'];

/** Line C3: clients with default options start together, and later lose their member together. Returns the report. */
export function measureFleet(directory: string, options: Pick<BenchOptions, 'fleet' | 'against'>): Promise<string> {
  return measureWatched(directory, { ...options, services: options.fleet! }, async (watched) => {
    const start = { addresses: watched.cluster.addresses, caFile: watched.caFile, build: watched.build } satisfies FleetStart;
    const children = Array.from({ length: processesCount }, () => startClient('./fleet-child.ts', start));
    try {
      await Promise.all(children.map((child) => nextEvent(child, 'ready', replyMsMax)));
      return await measure(watched, children);
    } finally {
      await Promise.all(children.map(ended));
    }
  });
}

async function measure({ cluster, admin, tokens }: WatchedCluster, children: readonly ChildProcess[]): Promise<string> {
  const write = (valuesOf: (environment: string) => Record<string, string>): Promise<unknown> =>
    Promise.all(
      environments.map((name) => {
        const variables = Object.entries(valuesOf(name)).map(([variable, value]) => [variable, { value, secret: true }] as const);
        return admin.environments.set(name, Object.fromEntries(variables), { createIfAbsent: true });
      }),
    );
  const failures: string[] = [];
  const step = async (
    title: string,
    commandOf: (child: number) => FleetCommand,
    cause?: () => Promise<unknown>,
  ): Promise<string[]> => {
    const pids = cluster.members.flatMap((member) => member.process?.pid ?? []);
    const [term, beganMs] = [await leaderTerm(admin), performance.now()];
    const cpuWatch = new CpuWatch(
      pids,
      children.map((child) => child.pid!),
    );
    const replies = Promise.all(children.map((child) => nextEvent<FleetEvent, 'done'>(child, 'done', replyMsMax)));
    for (const [n, child] of children.entries()) child.send(commandOf(n));
    const [done] = await Promise.all([replies, cause?.()]);
    const [cpu, seconds] = [cpuWatch.end(), (performance.now() - beganMs) / 1000];
    const [timesMs, failed] = [done.flatMap((each) => each.timesMs), done.flatMap((each) => each.failures)];
    failures.push(...new Set(failed));
    const counts = [timesMs.length + failed.length, failed.length].map(String);
    const times = [0.5, 1].map((share) => figure(quantile(timesMs, share) / 1000));
    const used = [cpu?.members, cpu?.clients].map((cores) => figure(cores === undefined ? undefined : cores * seconds));
    process.stderr.write(`bench: ${title}: ${figure(seconds)} s, ${failed.length} failed\n`);
    return [title, ...counts, ...times, String((await leaderTerm(admin)) - term), ...used];
  };

  await write(secretsOf);
  const programs = tokens.map((token, n) => ({ token, environment: environments[n % environments.length]! }));
  const rows = [
    await step('start', (child) => ({ kind: 'start', programs: programs.filter((_, n) => n % children.length === child) })),
  ];
  const change = (value: string): Promise<unknown> => write(() => ({ [changedName]: value }));
  rows.push(
    await step(
      'a change',
      () => ({ kind: 'receive', value: 'first' }),
      () => change('first'),
    ),
  );
  // Clients prefer the first address.
  const first = cluster.members[0]!.id;
  const role = (await admin.cluster.status()).leaderId === first ? 'the leader' : 'a follower';
  const loseMember = (): Promise<unknown> => cluster.end(first, 'SIGKILL').then(() => change('second'));
  rows.push(
    await step(`a change after kill -9 of their member, ${role}`, () => ({ kind: 'receive', value: 'second' }), loseMember),
  );
  if (failures.length > 0) process.exitCode = 1;
  return [
    'C3: time until each client has its values. A killed leader needs one election.',
    textTable(columns, rows),
    ...failures.slice(0, 5),
  ].join('\n');
}
