import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';

import { exitCodes } from '@env-cli/server';

import { ownCommand } from './own-command.ts';
import { hideFromGit } from './git-ignore.ts';
import { withFreeHttpPorts } from './http-ports.ts';
import { memberNode, NoMemberNode } from './member-node.ts';
import {
  cloudsMark,
  masterKeyFile,
  memberFlags,
  mirrorDirectory,
  type TrialSettings,
  trialSettings,
  usage,
  UsageError,
} from './settings.ts';
import type { driftTrial as drift } from './trial-drift.ts';
import { type End, restartMs, restartsMax, TrialMember } from './trial-member.ts';
import { NoTrial, type TrialPlan } from './trial-plan.ts';
import { addressLines, consoleLines, endpointLine } from './welcome.ts';

export { memberNode };

export { runOnNewerNode } from './newer-node.ts';
export { controlTrial } from './trial-control.ts';

/** Loaded on demand, because it needs the client. */
export const driftTrial: typeof drift = async (...args) => (await import('./trial-drift.ts')).driftTrial(...args);

/**
 * Runs a trial cluster with the given flags until it is stopped. Resolves to the exit code.
 * What happens when a member ends: docs/decisions/0017-trial-cluster.md.
 */
export async function runTrialCluster(args: readonly string[]): Promise<number> {
  try {
    const settings = trialSettings(args);
    if (settings !== null) return await runTrial(await withFreeHttpPorts(settings), memberNode(report));
    process.stdout.write(usage);
    return 0;
  } catch (error) {
    if (error instanceof UsageError) {
      process.stderr.write(`env-cli: ${error.message}\n\n${usage}`);
      return 2;
    }
    if (!(error instanceof NoMemberNode) && !(error instanceof NoTrial)) throw error;
    report(error.message);
    return 1;
  }
}

async function runTrial(settings: TrialSettings, node: string): Promise<number> {
  const plan = await planOf(settings, node);
  try {
    return await new Trial(plan, node).run();
  } finally {
    await plan.close?.();
  }
}

async function planOf(settings: TrialSettings, node: string): Promise<TrialPlan> {
  // Its mirrors would deliver to real clouds, with the credentials of the user.
  if (existsSync(cloudsMark(settings.dataDir)))
    throw new NoTrial(`${settings.dataDir} has the data of a trial with --clouds. Choose another directory with --data-dir`);
  hideFromGit(settings.dataDir, report);
  if (settings.hasClouds) return (await import('./trial-clouds.ts')).cloudsPlan(settings, node, report);
  if (settings.regions.length > 0) return (await import('./trial-regions.ts')).regionsPlan(settings);
  return {
    clusters: [{ label: '', settings, flagsOf: (memberId) => memberFlags(memberId, settings) }],
    complete: async (pids) => welcome(settings, pids.flat()),
  };
}

/**
 * Creates the master key of a new trial cluster, outside the directories of the members. A copy of these directories alone
 * therefore reveals no secret.
 */
function ensureMasterKey(settings: TrialSettings): void {
  const path = masterKeyFile(settings);
  try {
    if (existsSync(path)) return;
    mkdirSync(settings.dataDir, { recursive: true, mode: 0o700 });
    writeFileSync(path, `${randomBytes(32).toString('base64')}\n`, { mode: 0o600, flag: 'wx' });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new NoTrial(`${path} cannot be written (${code}). Choose another directory with --data-dir`);
  }
}

/** The members of a trial, and the reaction to the end of one of them. */
class Trial {
  readonly #plan: TrialPlan;
  readonly #clusters: readonly (readonly TrialMember[])[];
  readonly #lost = new Set<TrialMember>();
  readonly #stopped = new AbortController();
  /** Ends {@link run} with an exit code. */
  #finish: (code: number) => void = () => undefined;
  #phase: 'starting' | 'running' | 'stopping' = 'starting';
  #endedBadly = false;

  constructor(plan: TrialPlan, node: string) {
    this.#plan = plan;
    const onEnd = (member: TrialMember, end: End): void => this.#ended(member, end);
    this.#clusters = plan.clusters.map((cluster) =>
      Array.from({ length: cluster.settings.memberCount }, (_, index) => {
        const memberId = index + 1;
        const name = `${cluster.label}member ${memberId}`;
        return new TrialMember({ name, node, flags: cluster.flagsOf(memberId), env: cluster.env, onEnd });
      }),
    );
  }

  /** Runs until a signal asks it to stop or no majority is left. Resolves to the exit code after the end of every process. */
  async run(): Promise<number> {
    for (const { settings } of this.#plan.clusters) ensureMasterKey(settings);
    const members = this.#clusters.flat();
    const finished = new Promise<number>((resolve) => (this.#finish = resolve));
    // Where `sh` is bash, as on macOS, one Ctrl-C arrives twice: from the terminal and from npm. A third signal ends the process at once.
    let interrupts = 0;
    const interrupt = (): void => {
      if (++interrupts === 2) process.off('SIGINT', interrupt);
      this.#finish(0);
    };
    process.on('SIGINT', interrupt).once('SIGTERM', () => this.#finish(0));
    void Promise.all(members.map((member) => member.start())).then(() => this.#ready());
    const code = await finished;
    this.#phase = 'stopping';
    this.#stopped.abort();
    await Promise.all(members.map((member) => member.stop()));
    if (code === 0) process.stdout.write('env-cli: all members have stopped\n');
    return code === 0 && this.#endedBadly ? 1 : code;
  }

  async #ready(): Promise<void> {
    try {
      const instructions = await this.#plan.complete(this.#clusters.map((members) => members.map(({ pid }) => pid)));
      const { settings } = this.#plan.clusters[0]!;
      if (settings.hasExample) await (await import('./trial-example.ts')).loadTrialExample(settings, this.#stopped.signal);
      if (this.#phase !== 'starting') return;
      this.#phase = 'running';
      process.stdout.write(instructions);
    } catch (error) {
      if (this.#phase === 'starting') report(`the trial could not be set up: ${(error as Error).message}`);
      this.#finish(1);
    }
  }

  #ended(member: TrialMember, end: End): void {
    if (this.#phase === 'stopping') {
      // A member that stops on request exits with 0.
      if (end.code !== 0) this.#endedBadly = true;
      return;
    }
    const what = `${member.name} has ended (${end.signal === null ? `exit code ${end.code}` : `killed by ${end.signal}`})`;
    if (this.#phase === 'starting') {
      report(`${what}; its messages are above. The other members are stopped too`);
      const regionFlag = this.#clusters.length > 1 ? '--region-port, ' : '';
      if (end.code === exitCodes.address.code)
        report(`choose other ports with ${regionFlag}--api-port, --peer-port, --http-port and --metrics-port`);
      return this.#finish(end.code || 1);
    }
    // A member that was killed from outside was healthy. A member that ended by itself would end again for the same reason.
    if (end.wasKilled && member.restart(() => report(`${member.name} is back`))) {
      return report(`${what}. It will be restarted in ${restartMs / 1000} s; the other members continue`);
    }
    this.#lost.add(member);
    this.#endedBadly = true;
    const why = end.wasKilled ? `It was already restarted ${restartsMax} times` : `Its last message: ${end.lastLine || 'none'}`;
    if (this.#clusters.some((members) => 2 * members.filter((each) => this.#lost.has(each)).length < members.length)) {
      return report(
        `${what}. ${why}\n  The other members accept writes. Fix the cause, stop the cluster with Ctrl-C, and start it again`,
      );
    }
    report(`${what}. ${why}\n  The remaining members are not a majority and accept no writes, so they are stopped too`);
    return this.#finish(end.code || 1);
  }
}

function welcome(settings: TrialSettings, pids: readonly (number | undefined)[]): string {
  const first = settings.hasExample ? 'diff payments/staging payments/prod' : 'create payments/prod --label team=payments';
  return `
env-cli: a cluster of ${settings.memberCount} members is ready.
${addressLines(settings, pids)}
  data     ${settings.dataDir}
  secrets  encrypted; the master key is in ${masterKeyFile(settings)}
  mirror   ${mirrorDirectory(settings)} (one .env file for each environment of the namespace default)

${consoleLines(settings)}
Try, in a second terminal:
${endpointLine(settings)}  ${ownCommand()} ${first}
  ${ownCommand()} set payments/prod DB_URL=postgres://db-2.internal/payments
  ${ownCommand()} get payments/prod

For real secrets and for a team, set up a server: docs/guide/one-server.md ('${ownCommand()} help manual' shows where it is).
Ctrl-C stops the cluster and keeps its data.
`;
}

function report(message: string): void {
  process.stderr.write(`env-cli: ${message}\n`);
}
