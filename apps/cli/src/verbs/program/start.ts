import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { exitCodes, refusedError } from '../../errors/cli-error.ts';
import { installationRoot, requireFullPackage } from '../../installation.ts';
import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';

/** Flags for the trial cluster, which defines the defaults and checks the values. */
export interface StartFlags {
  readonly dataDir?: string;
  readonly apiPort?: string;
  readonly peerPort?: string;
  readonly metricsPort?: string;
  readonly httpPort?: string;
  readonly example?: boolean;
  readonly clouds?: boolean;
  readonly logLevel?: string;
  readonly regions?: string;
  readonly delay?: string;
  readonly members?: string;
  readonly regionPort?: string;
}

const flagNames = {
  dataDir: '--data-dir',
  apiPort: '--api-port',
  peerPort: '--peer-port',
  metricsPort: '--metrics-port',
  httpPort: '--http-port',
  example: '--example',
  clouds: '--clouds',
  logLevel: '--log-level',
  regions: '--regions',
  delay: '--delay',
  members: '--members',
  regionPort: '--region-port',
} as const satisfies Record<keyof StartFlags, string>;

interface TrialClusterModule {
  readonly runTrialCluster: (args: readonly string[]) => Promise<number>;
  readonly memberNode: (report: (message: string) => void) => string;
  readonly controlTrial: (region: string | null, dataDir?: string) => Promise<string | null>;
  readonly driftTrial: (
    cloud: string | undefined,
    print: (line: string) => Promise<void>,
    dataDir?: string,
  ) => Promise<string | null>;
}

/** Resolved at run time, because the command line must not depend on the server at build time. */
export async function trialModule(purpose = 'a trial cluster'): Promise<TrialClusterModule> {
  requireFullPackage(purpose);
  return (await import(import.meta.resolve('#trial'))) as TrialClusterModule;
}

/** `env-cli start`. Runs the trial cluster in this process until it is stopped. */
export async function start(flags: StartFlags): Promise<number> {
  if (flags.clouds === true && !existsSync(join(installationRoot(), 'test/manual/demo'))) {
    throw refusedError(
      "--clouds needs a clone of the repository, because no package contains the imitations of the clouds. In a clone, run 'npm start -- --clouds'",
    );
  }
  const { runTrialCluster } = await trialModule();
  const names = Object.keys(flagNames) as readonly (keyof StartFlags)[];
  const args = names
    .filter((name) => flags[name] !== undefined)
    .map((name) => (flags[name] === true ? flagNames[name] : `${flagNames[name]}=${flags[name]}`));
  const exitCode = await runTrialCluster(args);
  // Other exit codes of a member have a different meaning in this program.
  return exitCode === exitCodes.ok || exitCode === exitCodes.usage ? exitCode : exitCodes.refused;
}

/** `env-cli trial drift`. */
export async function drift(
  { io }: Invocation,
  cloud: string | undefined,
  { dataDir }: Pick<StartFlags, 'dataDir'>,
): Promise<void> {
  const problem = await (await trialModule()).driftTrial(cloud, (line) => printMessage(io, line), dataDir);
  if (problem !== null) throw refusedError(problem);
}

/** `env-cli trial cut`, or `env-cli trial heal` if `region` is null. */
export async function control(
  { io }: Invocation,
  region: string | null,
  { dataDir }: Pick<StartFlags, 'dataDir'>,
): Promise<void> {
  const problem = await (await trialModule()).controlTrial(region, dataDir);
  if (problem !== null) throw refusedError(problem);
  await printMessage(
    io,
    region === null
      ? 'All regions can reach each other.'
      : `The region ${region} is cut off from the others. Its clients still reach it.`,
  );
}
