import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { headlineChart } from './headline-chart.ts';
import { machine, noise } from './machine.ts';
import type { BenchOptions } from './options.ts';
import { type BenchReport, formatReport, sideName, sides } from './report.ts';
import type { LineResult } from './turns.ts';

/** Collects the report, and saves it after each step. A step that fails or is interrupted loses only its own result. */
export class Results {
  readonly report: BenchReport;
  readonly #directory: string;
  readonly #progress: (line: string) => void;
  readonly #stop: AbortSignal;

  constructor(directory: string, options: BenchOptions, progress: (line: string) => void, stop: AbortSignal) {
    const { rounds, warmMs, measureMs, against, third } = options;
    const method = {
      machine: machine(),
      rounds,
      warmMs,
      measureMs,
      against: against?.directory ?? null,
      third: third?.directory ?? null,
    };
    this.report = { ...method, noises: [noise(directory)], lines: [], checks: [], failovers: {}, mirrors: {}, errors: [] };
    this.#directory = directory;
    this.#progress = progress;
    this.#stop = stop;
  }

  async step(name: string, work: (report: BenchReport) => Promise<void>): Promise<void> {
    if (this.#stop.aborted) return;
    const beganMs = performance.now();
    try {
      await work(this.report);
      this.#progress(`${name}: ${Math.round((performance.now() - beganMs) / 1000)} s`);
    } catch (error) {
      this.#fail(`${name}: ${String(error)}`);
    }
    this.#save();
  }

  addLine(line: LineResult): void {
    if (line.rounds.ours.length > 0) this.report.lines.push(line);
    for (const side of sides) {
      const failed = line.rounds[side].find(({ failures }) => failures > 0);
      if (failed !== undefined) this.#fail(`${line.run.id}, a call to ${sideName(side, line.run)}: ${failed.firstFailure}`);
    }
  }

  #fail(error: string): void {
    this.report.errors.push(error);
    this.#progress(`FAILED: ${error}`);
  }

  #save(): void {
    writeFileSync(join(this.#directory, 'bench.json'), `${JSON.stringify(this.report, null, 2)}\n`);
    writeFileSync(join(this.#directory, 'bench.txt'), `${formatReport(this.report)}\n`);
    const [file, chart] = [join(this.#directory, 'headline.svg'), headlineChart(this.report)];
    if (chart === null) rmSync(file, { force: true });
    else writeFileSync(file, chart);
  }
}
