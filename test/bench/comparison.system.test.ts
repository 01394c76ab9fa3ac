import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';

import type { System } from './load.ts';
import type { Measurement } from './measurement.ts';
import { readBenchOptions } from './options.ts';
import { checkAudit } from './production.ts';
import { ourReveals } from './production-ours.ts';
import { vaultReveals } from './production-vault.ts';
import { ratiosOf } from './report.ts';
import { Results } from './results.ts';
import { type LineResult, measureLine, type Side } from './turns.ts';
import { type Line, productionRuns } from './workloads.ts';

const directory = mkdtempSync(join(tmpdir(), 'env-cli-bench-'));
afterAll(() => rmSync(directory, { recursive: true }));

function at(ratePerSecond: number): Measurement {
  const use = {
    cpu: { members: 1, clients: ratePerSecond / 100, others: 0 },
    cost: { cpuSeconds: 1e6 / ratePerSecond, writtenMib: 0 },
  };
  return { ratePerSecond, p50Ms: 1000 / ratePerSecond, p99Ms: 1, failures: 0, firstFailure: '', ...use };
}

const run = productionRuns.find(({ id }) => id === 'P3 reads one')!;
const line: LineResult = { run, rounds: { ours: [100, 200, 900].map(at), other: [], third: [], peer: [50, 400, 450].map(at) } };

test('a ratio divides our value by that of the other side in the same round', () => {
  expect(ratiosOf(line, 'peer', 'rate')).toEqual([2, 0.5, 2]);
  expect(ratiosOf(line, 'peer', 'p50')).toEqual([0.5, 2, 0.5]);
  expect(ratiosOf(line, 'peer', 'totalUs')[0]).toBeCloseTo(2 / 3);
  expect(ratiosOf(line, 'other', 'rate')).toEqual([]);
});

test('systems warm up once, and then take turns in a changing order', async () => {
  const events: string[] = [];
  const system = (side: Side, rate: number): [Side, System<Line>] => {
    const measure = async (ms: number): Promise<Measurement> => {
      events.push(`${side} ${ms}`);
      return at(rate);
    };
    const close = async (): Promise<void> => void events.push(`${side} closed`);
    return [side, { pids: [], open: async () => ({ measure, close }), close }];
  };
  const systems = new Map([system('peer', 1000), system('ours', 3000)]);
  const result = await measureLine(run, systems, { rounds: 2, warmMs: 2000, peerWarmMs: 100, measureMs: 500 });
  expect(events.join(', ')).toBe('peer 100, ours 2000, peer 500, ours 500, ours 500, peer 500, peer closed, ours closed');
  expect(ratiosOf(result, 'peer', 'rate')).toEqual([3, 3]);
});

test('a line that fails is reported, and the next one is still saved and drawn', async () => {
  const results = new Results(directory, readBenchOptions([]), () => undefined, new AbortController().signal);
  await results.step('W1', () => Promise.reject(new Error('no leader')));
  await results.step(run.id, async () => results.addLine(line));
  expect(readFileSync(join(directory, 'bench.txt'), 'utf8')).toMatch(/P3 reads one +rate +2\.00 .*FAILED: W1: Error: no leader/s);
  expect(readFileSync(join(directory, 'headline.svg'), 'utf8')).toMatch(/against Vault.*>200 \/ s<.*>400 \/ s<.*>2\.0 ×</s);
});

const reveal = { verb: 'reveal', outcome: 'allowed' };
const read = { type: 'response', request: { operation: 'read', path: 'secret/data/a' } };

test.each([
  ['env-cli', ourReveals, [reveal, { ...reveal, count: 2 }, { ...reveal, outcome: 'refused' }, { ...reveal, verb: 'grant' }]],
  ['Vault', vaultReveals, [read, read, read, { ...read, type: 'request' }, { ...read, error: 'denied' }]],
])('a run fails if the audit log of %s lacks a reveal', async (_system, revealsOf, records) => {
  const file = join(directory, 'audit.jsonl');
  writeFileSync(file, records.map((record) => JSON.stringify(record)).join('\n'));
  await expect(checkAudit([file], 3, revealsOf)).resolves.toContain('3 reveals');
  await expect(checkAudit([file], 4, revealsOf)).rejects.toThrow('3 reveals for 4 reads');
});
