import type { FederationStatus } from '@env-cli/client';
import { until } from '@env-cli/support/testing';

import { run, type RunOptions, type RunResult } from '../../../apps/cli/src/testing/run-program.ts';
import { type Figures, Services } from '../../../apps/server/src/base/services.ts';
import type { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';

/** The command line for regions in this process. */
export class OperatedRegions {
  readonly regions: TestRegions;

  constructor(regions: TestRegions) {
    this.regions = regions;
  }

  /** Single quotes in `command` work as in a shell. */
  attempt(region: string, command: string, options: RunOptions = {}): Promise<RunResult> {
    const words = command.match(/'[^']*'|\S+/g)!.map((word) => word.replaceAll("'", ''));
    return run(['-e', this.regions.get(region).server.address, ...words], { now: () => new Date(), ...options });
  }

  /** Runs a command that must succeed. Returns its data and its messages, with single spaces between columns. */
  async run(region: string, command: string): Promise<string> {
    const result = await this.attempt(region, command);
    if (result.exitCode !== 0) throw new Error(`${command}: ${result.stderr}`);
    return (result.stdout + result.stderr).replaceAll(/ +/g, ' ');
  }

  async status(region: string): Promise<FederationStatus> {
    return JSON.parse(await this.run(region, 'region status -o json')) as FederationStatus;
  }

  /** Waits for an alarm, and returns the last command that it proposes. */
  async commandOfAlarm(region: string, kind: string, problem = ''): Promise<string> {
    let next = '';
    await until(async () => {
      next =
        (await this.status(region)).alarms.find((alarm) => alarm.kind === kind && alarm.problem.includes(problem))?.next ?? '';
      return next !== '';
    });
    return next.match(/(?<=`env-cli )[^`]+/g)!.at(-1)!;
  }

  async metrics(region: string): Promise<Figures> {
    return Object.assign({}, ...(await this.regions.get(region).server.modules.get(Services).figures())) as Figures;
  }
}
