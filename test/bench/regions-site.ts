import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';

import { eventually } from '@env-cli/support/testing';

import type { LocalFederation } from '../regions/federation.ts';
import type { ClusterOptions } from '../support/cluster.ts';
import { Ledger } from '../support/ledger.ts';
import { place, type RegionRow, type RegionSizes } from './regions-line.ts';
import { RegionLoad } from './stretched-load.ts';
import { figure } from './text-table.ts';

const [home, copy] = ['eu', 'us'];
const name = 'site/load';
const siteCount = 3;
const durationMsDefault = 240_000;
/** The load before a loss, in which new connections reach their usual supervision, and after it. */
const marginMs = 6_000;

/** The leader and the lost member, as distances from the member that the copy calls. It tries the next one first. */
const losses = [
  { site: 'called follower', leader: 1, lost: 0 },
  { site: 'called leader', leader: 0, lost: 0 },
  { site: 'other leader', leader: 1, lost: 1 },
].flatMap((loss) => (['silent', 'killed'] as const).map((how) => ({ ...loss, how })));

/** Gives the home one voter in each site. */
export function stretchedHome(region: string): ClusterOptions {
  return region === home ? { memberCount: siteCount, memberEnv: (id) => ({ ENV_CLI_LOCATION_REGION: `site-${id}` }) } : {};
}

/** The pauses at a copy while its home loses a site. Repeats all kinds of losses until the time is over. Needs Linux. */
export async function measureLostSites(federation: LocalFederation, { durationMs }: RegionSizes): Promise<RegionRow[]> {
  await place(federation, 'site/', home);
  await federation.client(copy).regions.setPlacement('site/', { failover: 'automatic' });
  await federation.client(copy).environments.create(name);
  const ledger = new Ledger({ lateWritesMax: Infinity });
  const samples = new Map<string, string[]>();
  for (const untilMs = performance.now() + (durationMs ?? durationMsDefault); performance.now() < untilMs;) {
    for (const loss of losses) {
      const load = new RegionLoad(name, await federation.connect(copy), ledger);
      const losing = lose(federation, loss);
      await Promise.allSettled([losing]);
      await load.stop();
      const { sinceMs, lostMs } = await losing;
      for (const kind of ['write', 'strong read'] as const) {
        const line = `${loss.site} ${loss.how}: ${kind}s`;
        const sample = `${figure(load.pauseMs(kind, lostMs))} (${figure(Math.max(...load.latenciesMs(kind, sinceMs)))})`;
        samples.set(line, [...(samples.get(line) ?? []), sample]);
      }
      for (const member of federation.cluster(home).members) member.process?.kill('SIGCONT');
      await federation.restart(home);
    }
  }
  const violations = [...(await ledger.violations(federation.client(copy))), ...ledger.staleReads];
  return [
    ['lost site', 'longest pause (longest call)', ''],
    ...[...samples].map(([line, each]): RegionRow => [line, `${each.join('; ')} ms`, '< 3 s']),
    ['failed calls', [...ledger.failures].map(([reason, count]) => `${count} ${reason}`).join(', ') || '0', '0'],
    [`violations in ${figure(ledger.writes.length)} writes`, [violations.length, ...violations.slice(0, 1)].join(': '), '0'],
  ];
}

/** `sinceMs` is before the start of all calls that the loss has met. */
async function lose(
  federation: LocalFederation,
  { leader, lost, how }: (typeof losses)[number],
): Promise<{ sinceMs: number; lostMs: number }> {
  const called = calledMember(federation);
  const [leaderId, lostId] = [leader, lost].map((distance) => ((called + distance) % siteCount) + 1) as [number, number];
  const { cluster } = federation.client(home);
  await eventually(
    `member ${leaderId} leads`,
    async () => (await cluster.status()).leaderId === leaderId || cluster.transferLeader(leaderId),
    60_000,
  );
  await pause(marginMs / 2);
  const sinceMs = performance.now();
  await pause(marginMs / 2);
  const lostMs = performance.now();
  if (how === 'killed') await federation.cluster(home).end(lostId);
  else federation.cluster(home).members[lostId - 1]!.process!.kill('SIGSTOP');
  await pause(marginMs);
  return { sinceMs, lostMs };
}

/** The index of the member of the home with the most connections from the copy. */
function calledMember(federation: LocalFederation): number {
  const sockets = readFileSync('/proc/net/tcp', 'latin1');
  const counts = federation.addressesOf(home).map((address) => {
    const port = Number(address.split(':')[1]).toString(16).toUpperCase().padStart(4, '0');
    return sockets.match(new RegExp(`: 0100007F:${port} \\S+ 01 `, 'g'))?.length ?? 0;
  });
  return counts.indexOf(Math.max(...counts));
}
