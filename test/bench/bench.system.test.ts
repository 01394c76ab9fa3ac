import { fromBinary } from '@bufbuild/protobuf';
import { describe, expect, test } from '@jest/globals';

import { WriteRequestSchema } from '@env-cli/wire';

import { benchmarkFigures, partOf } from './benchmark-figures.ts';
import { threadOf, threadTime, type CpuProfile } from './cpu-profile.ts';
import { writtenBytes } from './cost-watch.ts';
import { busyTicks, processTicks } from './cpu-watch.ts';
import { Deliveries } from './deliveries.ts';
import { flameGraph, flameOf } from './flame-graph.ts';
import { LatencyHistogram } from './latency-histogram.ts';
import { joined, type Measurement, median, summary } from './measurement.ts';
import { readBenchOptions } from './options.ts';
import { unaryRequests } from './requests.ts';
import { figure, textTable } from './text-table.ts';
import { etcdRuns, ourRuns, watchRuns } from './workloads.ts';

function round(ratePerSecond: number, others: number): Measurement {
  return {
    ratePerSecond,
    p50Ms: 1000 / ratePerSecond,
    p99Ms: 1,
    failures: 1,
    firstFailure: '',
    cpu: { members: 1, clients: 0.5, others },
    cost: { cpuSeconds: others * 100, writtenMib: 1 },
  };
}

function node(id: number, functionName: string, url = ''): CpuProfile['nodes'][number] {
  return {
    id,
    callFrame: { functionName, url, lineNumber: 0, columnNumber: 0 },
  };
}
describe('latency histograms', () => {
  test('a latency histogram returns percentiles that are at most 2 % too high', () => {
    const histogram = new LatencyHistogram();
    for (let i = 1; i <= 1000; i++) histogram.note(i / 10);
    for (const share of [0.5, 0.9, 0.99, 1]) {
      expect(histogram.percentileMs(share)).toBeGreaterThanOrEqual(share * 100);
      expect(histogram.percentileMs(share)).toBeLessThanOrEqual(share * 102);
    }
  });

  test('latency histograms of several processes can be added', () => {
    const [one, other] = [new LatencyHistogram(), new LatencyHistogram()];
    one.note(1);
    other.note(100);
    const both = new LatencyHistogram(one.counts);
    both.add(other.counts);
    expect(both.total).toBe(2);
    expect(both.percentileMs(0.5)).toBeCloseTo(1, 1);
    expect(both.percentileMs(1)).toBeGreaterThan(99);
  });

  test('an empty latency histogram has no percentile, and outliers are counted', () => {
    expect(new LatencyHistogram().percentileMs(0.5)).toBeNaN();
    const outliers = new LatencyHistogram();
    outliers.note(0);
    outliers.note(1e12);
    expect(outliers.total).toBe(2);
  });
});

describe('deliveries of events', () => {
  test('the latency of an event begins with the acknowledgement of its write', () => {
    const deliveries = new Deliveries(2);
    deliveries.acknowledged(7, 1000);
    deliveries.delivered(7, 1010);
    deliveries.delivered(7, 1020);
    expect([deliveries.total, deliveries.histogram.total]).toEqual([2, 2]);
    expect(deliveries.histogram.percentileMs(0.5)).toBeCloseTo(10, 0);
    expect(deliveries.histogram.percentileMs(1)).toBeCloseTo(20, 0);
  });

  test('an event that arrives before the acknowledgement has no latency', () => {
    const deliveries = new Deliveries(1);
    deliveries.delivered(7, 1000);
    expect(deliveries.histogram.total).toBe(0);
    deliveries.acknowledged(7, 1010);
    expect(deliveries.histogram.percentileMs(1)).toBeLessThan(0.01);
  });
});

describe('summaries', () => {
  test('the summary of several rounds has medians, the spread and the highest load of other processes', () => {
    expect(summary([round(100, 0), round(300, 0.4), round(200, 0.1)])).toMatchObject({
      rounds: 3,
      ratePerSecond: 200,
      p50Ms: 5,
      failures: 3,
      spread: 1,
      cpu: { others: 0.4 },
      cost: { cpuSeconds: 10, writtenMib: 1 },
    });
  });

  test('the median of an even number of values is the mean of the middle two', () => {
    expect(median([4, 1, 3, 2])).toBe(2.5);
  });

  test('the cost of a round counts each operation of its slices once', () => {
    expect(joined([round(100, 1), round(400, 0), round(100, 2)])).toMatchObject({
      ratePerSecond: 200,
      failures: 3,
      cpu: { others: 1 },
      cost: { cpuSeconds: 50 },
    });
  });
});

describe('CPU profiles', () => {
  const profile: CpuProfile = {
    startTime: 1000,
    nodes: [node(1, '(idle)'), node(2, 'apply', 'file:///a.js'), node(3, 'apply', 'file:///a.js'), node(4, '(program)')],
    samples: [2, 1, 3, 4, 2],
    timeDeltas: [0, 10, 20, 30, 40],
  };

  test('a CPU profile sums the time of each function over all of its callers', () => {
    const { windowUs, idleUs, functions } = threadTime(profile, { fromUs: 0, toUs: 9999 });
    expect(windowUs).toBe(100);
    expect(idleUs).toBe(20);
    expect(functions.map(({ name, selfUs }) => [name, selfUs])).toEqual([
      ['apply', 40],
      ['(program)', 40],
    ]);
  });

  test('a CPU profile ignores samples outside the window', () => {
    expect(threadTime(profile, { fromUs: 1005, toUs: 1035 })).toMatchObject({ windowUs: 50, idleUs: 20 });
  });

  test('a flame graph shows each function below its caller, with the time of its calls and without idle time', () => {
    const [root, idle, caller, called] = [node(9, '(root)'), node(1, '(idle)'), node(2, 'outer'), node(3, 'a<b>')];
    const tree = { ...profile, nodes: [{ ...root!, children: [1, 2] }, idle!, { ...caller!, children: [3] }, called!] };
    const flame = flameOf({ ...tree, samples: [2, 1, 3, 3, 2] }, { fromUs: 0, toUs: 9999 });
    expect(flame).toMatchObject({ totalUs: 80, calls: [{ totalUs: 80, calls: [{ totalUs: 70, calls: [] }] }] });
    const svg = flameGraph([{ title: 'API', root: flame }], () => ({ location: 'x.ts:1', owner: 'apps/server' }));
    expect(svg).toContain('<title>a&lt;b&gt; x.ts:1 87.5 %</title>');
  });

  test('a CPU profile belongs to the thread whose program it contains', () => {
    expect(threadOf(profile)).toBe('API');
    expect(threadOf({ ...profile, nodes: [node(1, 'run', 'file:///x/consensus.worker.js')] })).toBe('consensus');
    expect(threadOf({ ...profile, nodes: [node(1, 'run', 'file:///x/apply.worker.js')] })).toBe('apply');
  });
});

describe('parsers for the output of other programs', () => {
  test('/proc/stat: the busy time excludes idle time and I/O wait', () => {
    expect(busyTicks('cpu  1 2 4 1000 2000 8 16 32 64 0\ncpu0 9 9 9 9 9 9 9 9 9 9\n')).toBe(1 + 2 + 4 + 8 + 16 + 32);
  });

  test('/proc/PID/stat can be parsed if the program name contains spaces and parentheses', () => {
    expect(processTicks(`7 (a b) 1) S ${'0 '.repeat(10)}100 20 3 4 0 0`)).toEqual({ own: 120, ended: 7 });
  });

  test('/proc/diskstats: the sectors written to the device are found by its number', () => {
    const diskstats = '   7       0 loop0 1 2 3 4 5 6 7 8 9\n 254       1 vda1 1 2 3 4 5 6 2048 8 9\n';
    expect(writtenBytes(diskstats, 254 * 256 + 1)).toBe(2 ** 20);
    expect(() => writtenBytes(diskstats, 254 * 256)).toThrow(/254:0/);
  });

  test('the output of the etcd benchmark is parsed into a rate and percentiles in milliseconds, and other output is rejected', () => {
    const output = '  Requests/sec:\t1520.5\n\n  50% in 0.00063 secs.\n  99% in 1.3e-03 secs.\n  99.9% in 0.448 secs.\n';
    expect(benchmarkFigures(output)).toEqual({ callsPerSecond: 1520.5, p50Ms: 0.63, p99Ms: 1.3 });
    expect(() => benchmarkFigures('dial tcp: refused')).toThrow(/Requests/);
    expect(() => benchmarkFigures(`${output}Error distribution:\n [9] space exceeded`)).toThrow(/space exceeded/);
  });

  test('the output of the etcd benchmark for watches has several summaries, which are found by title', () => {
    const output = 'Put summary:\n  Requests/sec: 5\n\nWatch events summary:\n  Requests/sec: 7\n';
    expect(partOf(output, 'Watch events summary')).toBe('Watch events summary:\n  Requests/sec: 7\n');
    expect(() => partOf(output, 'Watch creation summary')).toThrow(/creation/);
  });
});

describe('options and reports', () => {
  test('each of our loads is compared with a load of etcd, or with nothing', () => {
    const known = etcdRuns.map((run) => run.id);
    expect([...ourRuns, ...watchRuns].filter(({ against }) => against !== null && !known.includes(against))).toEqual([]);
    expect(new Set(ourRuns.map((run) => run.id)).size).toBe(ourRuns.length);
  });

  test.each([
    ['write', 'leave open whether', undefined],
    ['write-plain', 'deny that', false],
  ] as const)('the unary requests of `%s` %s the variable is secret', (operation, _says, secret) => {
    const [request] = unaryRequests(operation).requests;
    const { action } = fromBinary(WriteRequestSchema, request!.subarray(4)).operations[0]!;
    expect(action.case === 'set' && action.value.variables[0]?.secret).toBe(secret);
  });

  test('--only selects workloads, and unknown workloads are rejected', () => {
    expect([...readBenchOptions(['--only', 'W1,W3']).only]).toEqual(['W1', 'W3']);
    expect(readBenchOptions(['--rounds', '1']).rounds).toBe(1);
    expect(() => readBenchOptions(['--only', 'W9'])).toThrow(/W9/);
    expect(() => readBenchOptions(['--rounds', '0'])).toThrow(/--rounds/);
    expect(() => readBenchOptions(['--against', 'docs'])).toThrow(/npm run build/);
  });

  test('the columns of the report table are aligned', () => {
    expect(
      textTable(
        ['', 'rate'],
        [
          ['W1', figure(12345.6)],
          ['W2 unary', figure(undefined)],
        ],
      ),
    ).toBe(['            rate', '--------  ------', 'W1        12,346', 'W2 unary       –'].join('\n'));
    expect([figure(0.634), figure(12.34), figure(123.4)]).toEqual(['0.63', '12.3', '123']);
  });
});
