import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { parseEnvironmentLine } from '../../apps/cli/src/formats/environment-line.ts';
import { readBenchOptions } from './options.ts';
import { environmentBytes, environmentName, writeEnvironments } from './scale-environments.ts';
import { formatScale, gib } from './scale-result.ts';
import { ScaleSteps } from './scale-steps.ts';

test('the file of the scale benchmark has one environment of four variables per line', () => {
  const folder = mkdtempSync(join(tmpdir(), 'env-cli-scale-'));
  try {
    const file = join(folder, 'environments.jsonl');
    writeEnvironments(file, 3, 5);
    const lines = readFileSync(file, 'utf8').trimEnd().split('\n');
    const environments = lines.map((text, i) => parseEnvironmentLine(text, i + 1));
    expect(environments.map(({ name }) => name)).toEqual([environmentName(3), environmentName(4)]);
    for (const { variables } of environments) {
      expect(Object.keys(variables)).toHaveLength(4);
      const bytes = Object.entries(variables).reduce((sum, [name, value]) => {
        if (typeof value !== 'string') throw new TypeError(`${name} has attributes`);
        return sum + name.length + value.length;
      }, 0);
      expect(bytes).toBe(environmentBytes);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
});

const speed = (perSecond: number) => ({ perSecond, cost: { cpuSeconds: 120, writtenMib: 2000 } });

test('the scale report compares the rates with few and with all environments', () => {
  const report = formatScale({
    parts: [{ environments: 10, ...speed(500) }],
    speeds: [
      { environments: 10, writes: speed(1000), reads: speed(4000) },
      { environments: 100, writes: speed(900), reads: speed(2000) },
    ],
    rows: [['size of the state', gib(3 * 2 ** 30)]],
  });
  expect(report).toMatch(/^import +10 +500 +120 +2\.05$/m);
  expect(report).toMatch(/^size of the state +3\.00 GiB$/m);
  expect(report).toMatch(/writes +0\.90$/m);
  expect(report).toMatch(/reads +0\.50$/m);
});

test('a failed step of the scale benchmark is reported, and the results before and after it are stored', async () => {
  const stored: string[] = [];
  const steps = new ScaleSteps((progress) => void stored.push(progress));
  await steps.run('start', () => Promise.resolve('1 s'));
  await steps.run('backup', () => Promise.reject(new Error('no space')));
  await steps.run('compaction', () => Promise.resolve('2 s'));
  expect(stored).toEqual(['start: 1 s', 'backup: FAILED: no space', 'compaction: 2 s']);
  expect(steps.result.rows).toHaveLength(3);
  expect(steps.hasFailed).toBe(true);
});

test('--scale is a number, and the scale benchmark is off by default', () => {
  expect(readBenchOptions([]).scale).toBeNull();
  expect(readBenchOptions(['--scale', '100000']).scale).toBe(100_000);
  expect(() => readBenchOptions(['--scale', 'many'])).toThrow('--scale must be an integer');
});
