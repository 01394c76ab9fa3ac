import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, globSync, openSync, readFileSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { beforeAll, expect, test } from '@jest/globals';

import { markedOf, newSecrets, type Secrets } from '../../bench/production.ts';
import { describeWhere, linuxMissing } from '../../support/capability.ts';
import { buildEnvCliRun } from '../../support/env-cli-run.ts';
import { goMissing } from '../../support/go-checks.ts';
import { type SdkCluster, useSdkCluster } from './sdk-cluster.ts';

const testMsMax = 900_000;
/** The starts share the processors with the members, so a slow machine can need more than the default of two minutes. */
const timeout = '--timeout=10m';
/** The leader is killed when this number of starts has ended. */
const startsBeforeKill = 30;
/** One survivor serves about a third of the starts. The other one also gets those of the leader. */
const startsOfSurvivorMin = 100;

interface Reveal {
  readonly time: string;
  readonly verb: string;
  readonly outcome: string;
  readonly environments: readonly string[];
}

describeWhere('many starts of env-cli-run', linuxMissing ?? goMissing, () => {
  const environments = newSecrets(50);
  let cluster: SdkCluster;
  let program: string;

  beforeAll(async () => {
    program = await buildEnvCliRun();
    cluster = await useSdkCluster({ members: 3, needs: 'speed' });
    await cluster.admin.run('access grant service:default/fleet consumer bench/');
    await cluster.replaceToken('fleet');
    await Promise.all(
      environments.map(({ name, values }) => cluster.client.environments.set(name, markedOf(values), { createIfAbsent: true })),
    );
  }, testMsMax);

  /** Begins when the pipe `gate` closes. Returns why the start failed, or null. */
  async function start({ name, values }: Secrets, gate: number, env: NodeJS.ProcessEnv): Promise<string | null> {
    const child = spawn('/bin/sh', ['-c', 'read -r line; exec "$@"', 'sh', program, timeout, name, '--', '/usr/bin/env'], {
      env,
      stdio: [gate, 'pipe', 'pipe'],
    });
    // Real starts have their own machines. Here they would take all processor time from the members, and from other suites.
    setPriority(child.pid!, constants.priority.PRIORITY_LOW);
    const [stdout, stderr, [exitCode]] = await Promise.all([text(child.stdout!), text(child.stderr!), once(child, 'close')]);
    if (exitCode !== 0) return `exit code ${exitCode}: ${stderr}`;
    const lines = new Set(stdout.split('\n'));
    return Object.entries(values).every((pair) => lines.has(pair.join('='))) ? null : `${name} lacks a value`;
  }

  /** Reads the logs, because a call would wait behind the starts. */
  function newestLeader(): { readonly id: number; readonly term: number } {
    const reports = cluster.processes.members.flatMap(({ log }) => [...log.matchAll(/member (\d) leads in term (\d+)/g)]);
    return reports.map(([, id, term]) => ({ id: Number(id), term: Number(term) })).toSorted((a, b) => b.term - a.term)[0]!;
  }

  function revealsOf(memberId: number): Reveal[] {
    return globSync(join(cluster.processes.member(memberId).dataDir, 'audit/*.jsonl'))
      .flatMap((path) => readFileSync(path, 'utf8').split('\n').slice(0, -1))
      .map((line) => JSON.parse(line) as Reveal)
      .filter(({ verb, outcome }) => verb === 'reveal' && outcome === 'allowed');
  }

  test(
    '1,000 starts at once get their 50 secrets from all members while the leader is killed',
    async () => {
      const pipe = join(cluster.folder, 'gate');
      execFileSync('mkfifo', [pipe]);
      const [writer, gate] = [openSync(pipe, 'r+'), openSync(pipe, 'r')];
      const first = newestLeader();
      // The list begins with a follower, which would get all starts if they did not spread.
      const env = cluster.env('fleet', (first.id % 3) + 1);
      let endedCount = 0;
      let killed = { ...first, atMs: Infinity };
      const starts = environments.map(async (environment) => {
        const failure = await start(environment, gate, env);
        if (++endedCount !== startsBeforeKill) return failure;
        const leader = newestLeader();
        await cluster.processes.end(leader.id, 'SIGKILL');
        killed = { ...leader, atMs: Date.now() };
        return failure;
      });
      const beganMs = Date.now();
      for (const descriptor of [gate, writer]) closeSync(descriptor);
      const failures = (await Promise.all(starts)).filter((failure) => failure !== null);
      const durationMs = Date.now() - beganMs;
      expect({ starts: starts.length, failures: failures.length, examples: failures.slice(0, 3) }).toEqual({
        starts: 1000,
        failures: 0,
        examples: [],
      });
      expect(newestLeader().term).toBeGreaterThan(killed.term);

      // A member that stops writes its remaining records.
      const survivors = [1, 2, 3].filter((id) => id !== killed.id);
      await Promise.all(survivors.map((id) => cluster.processes.end(id, 'SIGTERM')));
      const served = survivors.map(revealsOf);
      const late = served.flat().filter(({ time }) => Date.parse(time) > killed.atMs);
      const lateCount = new Set(late.flatMap((reveal) => reveal.environments)).size;
      process.stderr.write(
        `The starts took ${durationMs} ms. The leader was killed after ${killed.atMs - beganMs} ms and ${killed.term - first.term} elections. ` +
          `The survivors served ${served.map(({ length }) => length).join(' and ')} reads, ${lateCount} of them after the kill.\n`,
      );
      expect(lateCount).toBeGreaterThan(startsBeforeKill);
      for (const { length } of served) expect(length).toBeGreaterThan(startsOfSurvivorMin);
    },
    testMsMax,
  );
});
