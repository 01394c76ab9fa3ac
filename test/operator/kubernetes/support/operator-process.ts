import { resolve } from 'node:path';

import { Program } from '../../../kit/program.ts';

/** The built operator, outside of a pod. It ends with its `TestCluster`. */
export class OperatorProcess extends Program {
  /** Later arguments replace earlier ones, so `--lease=NAME` turns the leader election on. */
  constructor(args: readonly string[], env: NodeJS.ProcessEnv) {
    const program = resolve('apps/operator/bin/env-cli-operator.js');
    super([process.execPath, program, '--context=tests', '--metrics-port=0', '--lease=', ...args], { env, outlivesTest: true });
  }

  /** The text of `/metrics`. Waits for the start of the process. */
  async metrics(): Promise<string> {
    const [, port] = await this.waitFor(/"metricsPort":(\d+)/);
    return await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  }

  /** The sum of the series of a metric that have all these labels. */
  async metric(name: string, labels: Readonly<Record<string, string>> = {}): Promise<number> {
    const pairs = Object.entries(labels).map(([label, value]) => `${label}="${value}"`);
    return (await this.metrics())
      .split('\n')
      .filter((line) => line.split(/[{ ]/)[0] === name && pairs.every((pair) => line.includes(pair)))
      .reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' '))), 0);
  }
}
