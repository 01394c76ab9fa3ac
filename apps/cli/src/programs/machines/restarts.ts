import { setTimeout as pause } from 'node:timers/promises';

import { restartObstacle, type RollMember } from '@env-cli/operating';

import { CliError, exitCodes, refusedError } from '../../errors/cli-error.ts';
import { printMessage } from '../../output/io.ts';
import type { ClusterObserver } from '../../rolling-update/cluster-observer.ts';
import { noMember, type RollLimits, rollLimitsOf, rollMembers, type RollPorts } from '../../rolling-update/rolling-update.ts';
import { healthPollMs, idOf, isServing, journalOf, missingLeaderReason } from './cluster-checks.ts';
import type { JobConnections } from './job-connections.ts';
import { requireOpenPort } from './majority.ts';
import type { MemberPlan, Plan } from './plan.ts';
import { encoded } from './wanted-state.ts';

/** Refused connections are normal for this time, and are not reported. */
const usualStartMs = 20_000;

/** The input of the operations that take the files of a member. */
export function filesInputOf({ wanted, removed, changesPackage }: MemberPlan): object {
  return { files: encoded(wanted.files), removed, digest: wanted.digest, withNextPackage: changesPackage };
}

/** Gives each member its files at its turn, and stops at the first member that does not become healthy. */
export class Restarts {
  readonly #job: JobConnections;
  readonly #step: (line: string) => Promise<void>;
  readonly #limits: RollLimits;
  readonly #observer: ClusterObserver;
  readonly #started: MemberPlan[] = [];

  constructor(job: JobConnections, step: (line: string) => Promise<void>) {
    this.#job = job;
    this.#step = step;
    this.#limits = rollLimitsOf(job.flags);
    this.#observer = job.observer(job.folder);
  }

  async run({ members, isOutage }: Plan, awaitsHealth: boolean): Promise<void> {
    const changed = members.filter(({ action }) => action !== 'none');
    const rolled = changed.filter((each) => !isOutage && isServing(each, this.#job.invocation.io.now()));
    try {
      for (const each of changed.filter((other) => !rolled.includes(other))) {
        await this.#step(`Starting member ${idOf(each)} on ${each.wanted.member.host}.`);
        await this.#restart(each, this.#limits.waitMs);
      }
      if (rolled.length > 0) {
        // An interrupted job may not have observed its last member.
        const done = members.filter((each) => !rolled.includes(each));
        if (done.length > 0) await this.#awaitHealth(done, this.#limits.settleMs);
        await rollMembers(rolled.map(idOf), this.#portsFor(rolled), this.#limits, () => '');
      } else if (awaitsHealth) await this.#awaitHealth(members, 0);
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      const last = error.exitCode === exitCodes.unavailable ? this.#started.at(-1) : undefined;
      const journal = last === undefined ? '' : `. ${await journalOf(this.#job, last).catch(() => '')}`;
      const next =
        'No further member was changed. Correct the cause, or revert your edit of the folder, and run the command again';
      throw new CliError(error.exitCode, `${error.message}${journal}\n${next}`);
    }
  }

  #portsFor(members: readonly MemberPlan[]): RollPorts {
    return {
      survey: () => this.#survey(),
      // The machine responds only after the stop.
      isDown: () => Promise.resolve(true),
      restart: (id, limitMs) =>
        this.#restart(
          members.find((each) => idOf(each) === id)!,
          limitMs,
        ).then(
          () => null,
          (error: Error) => error.message,
        ),
      announce: this.#step,
      report: (line) => this.#report(line),
      pause,
      nowMs: () => performance.now(),
    };
  }

  async #restart(plan: MemberPlan, limitMs: number): Promise<void> {
    const { kept, found, wanted } = plan;
    const machine = await this.#job.machine(wanted.member.host);
    const keptIn = `/etc/env-cli.overwritten/${this.#job.invocation.io.now().toISOString().replaceAll(':', '')}`;
    if (kept.length > 0) await this.#report(`${machine.host} keeps the overwritten files in ${keptIn}.`);
    await machine.call('restart', { ...filesInputOf(plan), expected: found.hashes, kept, keptIn, limitMs });
    this.#started.push(plan);
  }

  /** Throws if a started member has ended, because a wait would not help. */
  async #survey(): Promise<readonly RollMember[]> {
    const seen = await this.#observer.survey();
    for (const plan of this.#started.slice(seen.length === 0 ? 0 : -1)) {
      if (seen.some(({ memberId, appliedIndex }) => memberId === idOf(plan) && appliedIndex !== null)) continue;
      const machine = await this.#job.machine(plan.wanted.member.host);
      if (!(await machine.call<boolean>('isRunning')))
        throw refusedError(`member ${idOf(plan)} has ended after its start. ${await journalOf(this.#job, plan)}`);
    }
    return seen;
  }

  async #awaitHealth(members: readonly MemberPlan[], settleMs: number): Promise<void> {
    const deadlineMs = performance.now() + this.#limits.waitMs;
    const slowFromMs = performance.now() + usualStartMs;
    let healthySinceMs = Infinity;
    for (let reported = ''; ; await pause(healthPollMs)) {
      const seen = await this.#survey();
      const awaited = seen.filter(({ memberId, role }) => role === 'leader' || members.map(idOf).includes(memberId));
      const obstacle = restartObstacle(awaited, noMember);
      healthySinceMs = obstacle === null ? Math.min(healthySinceMs, performance.now()) : Infinity;
      if (performance.now() - healthySinceMs >= settleMs) return;
      if (obstacle === null) continue;
      const isLate = performance.now() >= deadlineMs;
      const isSlow = isLate || performance.now() >= slowFromMs;
      const state = `${obstacle} ${isSlow}`;
      if (state === reported && !isLate) continue;
      if (seen.length === 0 && isSlow)
        await requireOpenPort(
          this.#job,
          members.map(({ wanted }) => wanted.member),
        );
      const why = seen.length === 0 && isSlow ? await missingLeaderReason(this.#job, this.#job.folder) : obstacle;
      if (isLate) throw new CliError(exitCodes.unavailable, `the time of --wait has ended: ${why}`);
      await this.#report(`Waiting: ${why}.`);
      reported = state;
    }
  }

  #report(line: string): Promise<void> {
    return printMessage(this.#job.invocation.io, line);
  }
}
