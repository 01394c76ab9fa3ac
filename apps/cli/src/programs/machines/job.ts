import { gzipSync } from 'node:zlib';

import { shellWord } from '@env-cli/support';

import { confirm, hasUser } from '../../arguments/confirm.ts';
import { ClusterFolder, type FolderMember } from '../../cluster-folder/cluster-folder.ts';
import { CliError, exitCodes, refusedError } from '../../errors/cli-error.ts';
import { requireFullPackage } from '../../installation.ts';
import type { Invocation } from '../../invocation.ts';
import { printData, printMessage } from '../../output/io.ts';
import { rollLimitsOf } from '../../rolling-update/rolling-update.ts';
import { hasExpired } from './certificate-checks.ts';
import { checkCluster, idOf } from './cluster-checks.ts';
import { JobConnections } from './job-connections.ts';
import type { JobFlags } from './job-options.ts';
import type { Machine } from './machine.ts';
import { explainedLoss } from './majority.ts';
import { buildNameOf } from './node-change.ts';
import { type MachineState, type MemberPlan, type Plan, planLines, planMembers } from './plan.ts';
import { filesInputOf, Restarts } from './restarts.ts';
import {
  encoded,
  isSamePackage,
  type Package,
  packagePathOf,
  readPackage,
  type WantedState,
  wantedStateOf,
} from './wanted-state.ts';

export interface JobScope {
  /** The machines of other members get no connection. */
  readonly only?: readonly number[];
  /** Members that can have an empty machine, and that the cluster may not know yet. */
  readonly newMembers?: readonly number[];
  /** The verb knows that no client can connect. */
  readonly outage?: boolean;
  /** Replaces the package of the folder, and allows another version. */
  readonly package?: Package;
}

export interface CheckOptions extends JobScope {
  /** A view with the edits that the verb plans. */
  readonly folder?: ClusterFolder;
  /** A new job accepts a stopped member, and starts it first. A continued job always does. */
  readonly repairs?: boolean;
  /** The hosts that the verb is going to make empty. */
  readonly vacated?: readonly string[];
}

export interface ApplyOptions extends JobScope {
  /** Runs for each empty machine before any member starts. The package is in /opt/env-cli.next, and the files in /etc/env-cli.next. */
  readonly beforeStart?: (member: FolderMember, machine: Machine) => Promise<void>;
  /** False: a started member only has to listen for its peers. */
  readonly awaitsHealth?: boolean;
}

/** Opens the folder, and closes all connections after `work`. */
export async function runJob<T>(
  invocation: Invocation,
  { verb, path, flags }: { readonly verb: string; readonly path: string; readonly flags: JobFlags },
  work: (job: Job) => Promise<T>,
): Promise<T> {
  requireFullPackage(`'cluster ${verb}'`);
  rollLimitsOf(flags);
  const folder = ClusterFolder.open(path);
  if (folder.hasOpenKeys)
    await printMessage(
      invocation.io,
      `Warning: other users have rights to keys in the folder. Run: chmod -R go= ${shellWord(folder.path)}`,
    );
  const { marker } = folder;
  // No other job can end while a machine is lost.
  const takesOver = verb === 'restore' || verb === 'replace';
  if (marker !== null && marker.verb !== verb && !takesOver) {
    const command = [marker.verb, path, ...marker.words].map((word) => shellWord(word)).join(' ');
    throw new CliError(exitCodes.conflict, `${folder.path} has an unfinished job. First run 'env-cli cluster ${command}'`);
  }
  const job = new Job(invocation, folder, flags);
  try {
    return await work(job);
  } finally {
    await job.close();
  }
}

/** The routine that makes the machines equal to the folder. It keeps no progress, so a repetition continues any interrupted run. */
export class Job extends JobConnections {
  /** The digests that a server has accepted in this job. */
  readonly #accepted = new Set<string>();
  /** By host: the records that `#inspect` has extended. The machines need them before the verb edits the folder. */
  readonly #extendedRecords = new Map<string, MachineState['record']>();

  /** Makes all refusals, and changes nothing. A server that is not on its machine yet checks its files in `sendPackages`. */
  async check(options: CheckOptions = {}): Promise<Plan> {
    const { folder = this.folder, only, newMembers = [], outage = false, repairs = this.folder.marker !== null } = options;
    const states = folder.members
      .filter(({ id }) => only?.includes(id) ?? true)
      .map((member) => wantedStateOf(folder, member, options.package ?? readPackage(packagePathOf(folder, member))));
    const isVacated = ({ member }: WantedState): boolean => options.vacated?.includes(member.host) === true;
    const rules = {
      folderPath: folder.path,
      history: this.folder.sentStates,
      newMembers,
      overwrites: this.flags.overwrite === true,
      isUpgrade: options.package !== undefined,
    };
    const members = await inParallel(states, async (wanted) => ({
      wanted,
      found: await this.#inspect(wanted, isVacated(wanted)),
    }))
      .then((comparisons) => planMembers(comparisons, rules))
      .catch(async (error: unknown) => {
        throw newMembers.length === 0 ? await explainedLoss(this, error) : error;
      });
    const plan = await checkCluster(this, members, { folder, newMembers, outage });
    if (!repairs && !plan.isOutage) this.#requireRunning(members);
    await inParallel(members, async (each) => {
      if (each.action === 'install' && !isVacated(each.wanted))
        await this.#call(each, 'checkEmpty', { configuration: String(each.wanted.files['member.toml']) });
      if (each.action !== 'none' && !lacksPackage(each)) await this.#checkFiles(each);
    });
    return plan;
  }

  /** Shows the plan, and asks on a terminal. Without one, `doubt` is the refusal unless `--yes` is set. Returns false for a dry run. */
  async confirm(plan: Plan | null, extraLines: readonly string[] = [], doubt: string | null = null): Promise<boolean> {
    if (!(await this.#ask(plan, extraLines, doubt))) return false;
    await inParallel([...this.#extendedRecords], async ([host, record]) => (await this.machine(host)).call('record', record));
    return true;
  }

  async #ask(plan: Plan | null, extraLines: readonly string[], doubt: string | null): Promise<boolean> {
    const { io } = this.invocation;
    const interrupts = plan?.interruptsService === true;
    const warnings = interrupts ? ['With fewer than three voters, the cluster is unavailable while a voter restarts.'] : [];
    const lines = [...(plan === null ? [] : planLines(plan)), ...extraLines, ...warnings];
    await printData(io, lines.map((line) => `${line}\n`).join(''));
    if (this.flags.dryRun === true) {
      await printMessage(io, 'This was a dry run. Nothing was changed.');
      return false;
    }
    const isEmpty = extraLines.length === 0 && plan?.members.every(({ action }) => action === 'none') === true;
    if (this.flags.yes === true || isEmpty) return true;
    if (hasUser(io)) await confirm(io, 'Continue?');
    else if (doubt !== null) throw refusedError(doubt);
    else if (interrupts)
      throw new CliError(
        exitCodes.refused,
        'the cluster cannot spare a member. Nothing was changed. To accept the interruption, add --yes',
      );
    return true;
  }

  /** Announces a change before it happens. */
  step(line: string): Promise<void> {
    return printMessage(this.invocation.io, `==> ${line}`);
  }

  /** Installs packages beside the running ones, and lets their servers check the files. */
  async sendPackages({ members }: Plan): Promise<void> {
    const lacking = members.filter(lacksPackage);
    if (lacking.length === 0) return;
    const hosts = lacking.map(({ wanted }) => wanted.member.host).join(', ');
    await this.step(`Sending version ${buildNameOf(lacking[0]!.wanted.package)} to ${hosts}.`);
    await inParallel(lacking, async (each) => {
      const archive = gzipSync(JSON.stringify(encoded(each.wanted.package.files)), { level: 1 }).toString('base64');
      await this.#call(each, 'stagePackage', { archive });
      await this.#checkFiles(each);
    });
  }

  /** Checks again, and makes the changes without a question. */
  async apply({ beforeStart, awaitsHealth = true, ...scope }: ApplyOptions = {}): Promise<void> {
    const plan = await this.check({ ...scope, repairs: true });
    this.removeLeftovers();
    await this.sendPackages(plan);
    const empty = plan.members.filter(({ action }) => action === 'install');
    if (empty.length > 0) await this.step(`Preparing ${empty.map(({ wanted }) => wanted.member.host).join(', ')}.`);
    await inParallel(empty, (each) => this.#prepare(each, scope.newMembers ?? []));
    await this.#record(plan);
    for (const each of plan.members.filter(({ action, found }) => action === 'none' && !found.isEnabled)) {
      await this.step(`Enabling the unit on ${each.wanted.member.host}.`);
      await this.#call(each, 'enable', {});
    }
    for (const { wanted } of empty) await beforeStart?.(wanted.member, await this.machine(wanted.member.host));
    await new Restarts(this, (line) => this.step(line)).run(plan, awaitsHealth);
  }

  /** A file that was copied by hand to both the machine and the folder is no edit, even if the verb is going to replace it. */
  async #inspect({ member, package: wantedPackage }: WantedState, isVacated: boolean): Promise<MachineState> {
    const found = await (await this.machine(member.host)).inspect();
    this.#extendedRecords.delete(member.host);
    if (isVacated) return { ...found, configuration: null, package: null, hasData: false, isRunning: false };
    if (found.configuration === null || !this.folder.has(`${member.name}/member.toml`)) return found;
    const copied = Object.entries(wantedStateOf(this.folder, member, wantedPackage).hashes).filter(
      ([name, hash]) => found.hashes[name] === hash && found.record.hashes[name] !== hash,
    );
    const record = { ...found.record, hashes: { ...found.record.hashes, ...Object.fromEntries(copied) } };
    if (copied.length > 0) this.#extendedRecords.set(member.host, record);
    return { ...found, record };
  }

  #requireRunning(members: readonly MemberPlan[]): void {
    const stopped = members.find(
      ({ action, found }) => action === 'start' && !hasExpired(found.certificate, this.invocation.io.now()),
    );
    if (stopped !== undefined && members.some(({ action }) => action === 'restart'))
      throw new CliError(
        exitCodes.unavailable,
        `the cluster cannot spare a member: member ${idOf(stopped)} is stopped. To start it, run 'env-cli cluster apply ${shellWord(this.folder.path)}'`,
      );
  }

  async #checkFiles(plan: MemberPlan): Promise<void> {
    if (!this.#accepted.has(plan.wanted.digest)) await this.#call(plan, 'checkFiles', filesInputOf(plan));
    this.#accepted.add(plan.wanted.digest);
  }

  async #prepare(plan: MemberPlan, newMembers: readonly number[]): Promise<void> {
    const { hasPermit, files, member } = plan.wanted;
    await this.#call(plan, 'stageFiles', filesInputOf(plan));
    if (!hasPermit || newMembers.includes(member.id)) return;
    const permit = this.folder.read(`${member.name}/new-cluster`);
    await this.#call(plan, 'stagePermit', { configuration: String(files['member.toml']), permit });
  }

  /** The folder knows each digest before a machine has it, and loses its permits before a member can use one. */
  async #record({ members }: Plan): Promise<void> {
    const permits = members
      .filter(({ wanted }) => wanted.hasPermit)
      .map(({ wanted }) => [`${wanted.member.name}/new-cluster`, null] as const);
    const digests = members.map(({ wanted }) => wanted.digest);
    const edits = { ...this.folder.sentStatesEdit(digests), ...Object.fromEntries(permits), ...this.sshUserEdit() };
    if (Object.keys(edits).length > 0) this.folder.write(edits);
    const adopted = members.filter(({ action, found, wanted }) => action === 'none' && found.record.digest !== wanted.digest);
    await inParallel(adopted, (each) => this.#call(each, 'record', { hashes: each.wanted.hashes, digest: each.wanted.digest }));
  }

  async #call({ wanted }: MemberPlan, operation: string, input: object): Promise<void> {
    await (await this.machine(wanted.member.host)).call(operation, input);
  }
}

function lacksPackage({ changesPackage, found, wanted }: MemberPlan): boolean {
  return changesPackage && !isSamePackage(found.nextPackage, wanted.package);
}

/** Waits for all items, and reports the failure of the first one. */
async function inParallel<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
  const results = items.map(work);
  await Promise.allSettled(results);
  return await Promise.all(results);
}
