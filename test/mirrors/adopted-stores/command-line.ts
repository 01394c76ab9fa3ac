import { run, type RunResult } from '../../../apps/cli/src/testing/run-program.ts';
import type { LocalCluster } from '../../support/cluster.ts';

/** Runs a command with a terminal for its progress. Throws if it has another exit code. */
export async function cli(cluster: LocalCluster, line: string, expectedExitCode = 0): Promise<RunResult> {
  const env = { ENV_CLI_ENDPOINT: cluster.addresses };
  const result = await run(line.trim().split(/ +/), { env, now: () => new Date(), stderrIsTerminal: true });
  const { exitCode, stdout, stderr } = result;
  if (exitCode !== expectedExitCode) throw new Error(`${line} exited with ${exitCode}: ${stdout}${stderr.slice(-2_000)}`);
  return result;
}
