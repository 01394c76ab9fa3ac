import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { pathOf, python } from '../../clients/grpc/tools.ts';
import { useCluster } from '../../kit/cluster.ts';
import type { LocalCluster, MemberProcess } from '../../support/cluster.ts';

interface Sample {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Null if the value is not a finite number. */
  readonly value: number | null;
}

/** A metric as the Prometheus parser for Python returns it. The name of a counter has no `_total`. */
interface Family {
  readonly name: string;
  readonly type: string;
  readonly help: string;
  readonly samples: readonly Sample[];
}

/** A metric of docs/reference/metrics.md, which is generated from the code. */
interface Row {
  readonly name: string;
  readonly type: string;
  readonly labels: readonly string[];
}

const page = readFileSync('docs/reference/metrics.md', 'utf8');

const rows: Row[] = [...page.matchAll(/^\| `(env_cli_\w+)` +\| (\w+)/gm)].map(([, name = '', type = '']) => {
  const notes = page.split(`\n- \`${name}\`\n`)[1]?.split('\n- ')[0] ?? '';
  return { name, type, labels: [...notes.matchAll(/^ {2}- Label `(\w+)`/gm)].map(([, label = '']) => label) };
});

const tool = pathOf(python());

async function fetchMetrics(member: MemberProcess): Promise<string> {
  const response = await fetch(`http://127.0.0.1:${member.metricsPort}/metrics`);
  expect([response.status, response.headers.get('content-type')]).toEqual([
    200,
    expect.stringMatching(/^text\/plain; version=0\.0\.4/),
  ]);
  return response.text();
}

/** Metrics of the process and of Node.js, from prom-client. */
const runtime = /^env_cli_(process|nodejs)_(?!anonymous)/;

(tool === null ? describe.skip : describe)('metrics with the Prometheus parser', () => {
  let cluster: LocalCluster;
  let byMember: ReadonlyMap<number, readonly Family[]>;
  let leader: number;

  const familiesOf = async (member: MemberProcess): Promise<readonly Family[]> => {
    const { stdout, stderr } = spawnSync(tool!, ['test/operations/metrics/parse.py'], {
      input: await fetchMetrics(member),
      encoding: 'utf8',
    });
    expect(stderr).toBe('');
    return JSON.parse(stdout) as Family[];
  };
  const ofLeader = (name: string): readonly Sample[] => {
    const family = byMember.get(leader)!.find((found) => found.name === name.replace(/_total$/, ''));
    return family?.samples ?? [];
  };
  const valueOf = (name: string, labels: Readonly<Record<string, string>> = {}): number | null | undefined =>
    ofLeader(name).find(
      (sample) => sample.name === name && Object.entries(labels).every(([label, value]) => sample.labels[label] === value),
    )?.value;

  beforeAll(async () => {
    const { client, processes } = await useCluster({ members: 3 });
    cluster = processes;
    await client.mirrors.create({
      name: 'files',
      scope: '/',
      target: { provider: 'file', directory: join(cluster.directory, 'files'), format: 'dotenv' },
    });
    await client.environments.create('a', { variables: { A: '1' } });
    await client.environments.create('b', { variables: { A: { value: 'a secret', secret: true } } });
    await client.mirrors.wait();
    // A dotenv file cannot contain this value, so that the delivery becomes a dead letter.
    await client.environments.create('c', { variables: { A: '\r' } });
    // The other members apply the report of the leader a little later.
    for (const member of cluster.members)
      await until(async () => /^env_cli_outbox_dead_letters 1$/m.test(await fetchMetrics(member)));
    // The leader counts the objects of its mirrors after the first request for metrics.
    const costs = () => Promise.all(cluster.members.map((member) => fetchMetrics(member)));
    await until(async () => (await costs()).some((text) => text.includes('env_cli_mirror_monthly_cost_usd{')));
    byMember = new Map(await Promise.all(cluster.members.map(async (member) => [member.id, await familiesOf(member)] as const)));
    leader = [...byMember].find(
      ([, families]) => families.find(({ name }) => name === 'env_cli_raft_is_leader')!.samples[0]!.value === 1,
    )![0];
  });

  test('every member exports exactly the metrics of docs/reference/metrics.md, each with HELP and TYPE', () => {
    const documented = rows.map(({ name, type }) => ({ name: name.replace(/_total$/, ''), type })).toSorted(byName);
    for (const families of byMember.values()) {
      const reported = families.filter(({ name }) => !runtime.test(name)).map(({ name, type }) => ({ name, type }));
      expect(reported.toSorted(byName)).toEqual(documented);
      expect(families.filter(({ help, type }) => help === '' || type === 'unknown')).toEqual([]);
    }
  });

  test('metric names follow the conventions of Prometheus: _total only for counters, seconds and bytes as units', () => {
    for (const { name, type } of rows) {
      expect([name, name.endsWith('_total')]).toEqual([name, type === 'counter']);
      expect(name).toMatch(/^env_cli_[a-z0-9]+(_[a-z0-9]+)*$/);
      expect(name).not.toMatch(/_(ms|millis\w*|us|minutes|hours|kb|mb|kib|mib|percent|count|sum|bucket)(_|$)/);
    }
  });

  test('metrics have only the labels of docs/reference/metrics.md, and few time series', () => {
    const labelsOf = new Map(rows.map(({ name, labels }) => [name.replace(/_total$/, ''), labels]));
    for (const families of byMember.values()) {
      for (const { name, samples } of families.filter((family) => !runtime.test(family.name))) {
        const labels = new Set(samples.flatMap((sample) => Object.keys(sample.labels)).filter((label) => label !== 'le'));
        expect([name, [...labels].filter((label) => !labelsOf.get(name)!.includes(label))]).toEqual([name, []]);
        expect(samples.length).toBeLessThan(500);
        expect(samples.filter(({ value }) => value === null)).toEqual([]);
      }
    }
    expect(JSON.stringify([...byMember])).not.toContain('a secret');
  });

  test('metric values match the executed operations', () => {
    expect(valueOf('env_cli_revision')).toBe(3);
    expect(valueOf('env_cli_environments')).toBe(3);
    expect([valueOf('env_cli_raft_voters'), valueOf('env_cli_raft_is_voter')]).toEqual([3, 1]);
    expect(valueOf('env_cli_compacted_revision')).toBe(0);
    expect(valueOf('env_cli_outbox_dead_letters')).toBe(1);
    expect(valueOf('env_cli_sync_operations_total', { provider: 'file', outcome: 'failed' })).toBe(1);
    expect(valueOf('env_cli_mirror_monthly_cost_usd', { mirror: 'default/files', provider: 'file' })).toBe(0);
    expect(valueOf('env_cli_storage_usage_bytes')).toBeGreaterThan(4_096);
    expect(valueOf('env_cli_watches')).toBe(0);
    expect(valueOf('env_cli_watch_lag_revisions')).toBe(0);
    expect(valueOf('env_cli_snapshot_sent_bytes_total')).toBe(0);
    expect(valueOf('env_cli_log_sync_seconds_total')).toBeGreaterThan(0);
    expect(valueOf('env_cli_apply_transactions_seconds_total')).toBeGreaterThan(0);
    const seals = [...byMember.values()].map(
      (families) => families.find(({ name }) => name === 'env_cli_secrets_seals')!.samples[0]!.value,
    );
    // One for each value that is not declared as plain. The member that received the writes encrypted all of them.
    expect(seals.filter((made) => made !== 0)).toEqual([3]);
    expect(valueOf('env_cli_secrets_newest_data_key')).toBe(1);
    expect(valueOf('env_cli_secrets_seals_left')).toBeGreaterThan(2 ** 31);
    // Without TLS there is no certificate that could expire.
    expect(ofLeader('env_cli_tls_certificate_end_timestamp_seconds')).toEqual([]);
    const refused = ['no-leader', 'too-busy', 'deadline-exceeded', 'outcome-unknown', 'stopping'];
    const failed = ofLeader('env_cli_api_proposals_failed_total');
    expect(failed.map(({ labels }) => labels['reason']).toSorted()).toEqual(refused.toSorted());
    const created = { method: 'Mirrors/Create', code: 'OK' };
    for (const name of ['env_cli_api_requests_total', 'env_cli_api_request_duration_seconds_count']) {
      const samples = [...byMember.values()].flatMap((families) => families.flatMap((family) => family.samples));
      const counts = samples.filter((sample) => sample.name === name && sample.labels['method'] === created.method);
      expect(counts).toEqual([{ name, labels: created, value: 1 }]);
    }
  });

  test('only the leader measures the round trip to each other member', () => {
    const counts = ofLeader('env_cli_peer_round_trip_seconds').filter(({ name }) => name.endsWith('_count'));
    const others = cluster.members.map(({ id }) => String(id)).filter((id) => id !== String(leader));
    expect(counts.map(({ labels }) => labels['peer']).toSorted()).toEqual(others);
    for (const { labels, value } of counts) {
      expect(value).toBeGreaterThan(0);
      const trips = ofLeader('env_cli_peer_round_trip_seconds').filter((sample) => sample.labels['peer'] === labels['peer']);
      expect(trips.find((sample) => sample.labels['le'] === '+Inf')!.value).toBe(value);
      expect(trips.find(({ name }) => name.endsWith('_sum'))!.value! / value!).toBeLessThan(2.5);
    }
    // A former leader keeps its measurements.
    const neverLed = [...byMember.values()].filter(
      (families) => families.find(({ name }) => name === 'env_cli_raft_leader_changes')!.samples[0]!.value === 0,
    );
    expect(
      neverLed.flatMap((families) => families.find(({ name }) => name === 'env_cli_peer_round_trip_seconds')!.samples),
    ).toEqual([]);
  });
});

function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : 1;
}
