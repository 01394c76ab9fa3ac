import { type Client, EnvCliError } from '@env-cli/client';

import { CliError, exitCodes, refusedError } from '../../errors/cli-error.ts';
import { formatCount } from '../../output/text.ts';
import { MirrorWait, type WaitFlags } from '../environments/mirror-wait.ts';
import { changedSincePlan, locatedError, locatedWriteError } from './located-error.ts';
import { mirrorDifferences } from './mirror-step.ts';
import type { EnvironmentStep, MirrorStep, Plan } from './plan.ts';

export interface WriteFlags extends WaitFlags {
  /** Allows several writes for environments that do not fit into one. */
  readonly split?: boolean;
  readonly reason?: string;
}

/** Executes a plan: all environments in one write, then one mirror after another. */
export class PlanWriter {
  /** The revisions of the writes that changed environments. */
  readonly revisions: number[] = [];
  /** The names of the mirrors that were created or changed. */
  readonly mirrors: string[] = [];
  readonly wait: MirrorWait;
  readonly #client: Client;
  readonly #flags: WriteFlags;
  readonly #now: () => Date;
  #writtenObjects = 0;

  constructor(client: Client, flags: WriteFlags, now: () => Date) {
    this.wait = new MirrorWait(flags);
    this.#client = client;
    this.#flags = flags;
    this.#now = now;
  }

  /** The message of a failure says how much of the plan was written. */
  async write({ environments, mirrors }: Plan): Promise<void> {
    try {
      if (environments.length > 0) await this.#writeEnvironments(environments);
      for (const step of mirrors) await this.#writeMirror(step);
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      if (this.#writtenObjects > 0) {
        const part = `${this.#writtenObjects} of ${formatCount(environments.length + mirrors.length, 'object')}`;
        throw new CliError(
          error.exitCode,
          `${error.message} The plan was applied in part: the first ${part}. The next run continues.`,
        );
      }
      // The outcome of a write without a response is unknown.
      throw error.exitCode === exitCodes.unavailable
        ? error
        : new CliError(error.exitCode, `${error.message} Nothing was written.`);
    }
  }

  /** The capacity of a write depends on the state and on the mirrors, so only the cluster can say whether the steps fit. */
  async #writeEnvironments(steps: readonly EnvironmentStep[]): Promise<void> {
    const { split = false, reason = 'env-cli apply' } = this.#flags;
    const request = {
      operations: steps.flatMap(({ operations }) => operations),
      conditions: steps.map(({ condition }) => condition),
    };
    try {
      const { changed, revision } = await this.wait.write((wait) =>
        this.#client.environments.write(request, { reason, ...wait }),
      );
      if (changed) this.revisions.push(revision);
      this.#writtenObjects += steps.length;
    } catch (error) {
      if (steps.length === 1 || !exceedsOneWrite(error)) throw locatedWriteError(error, steps, this.#now());
      if (!split) {
        throw refusedError(
          `the changes of ${formatCount(steps.length, 'environment')} do not fit into one atomic write. To allow several writes, add --split.`,
        );
      }
      const half = Math.ceil(steps.length / 2);
      await this.#writeEnvironments(steps.slice(0, half));
      await this.#writeEnvironments(steps.slice(half));
    }
  }

  async #writeMirror({ manifest: { name, source, definition }, current }: MirrorStep): Promise<void> {
    const { mirrors } = this.#client;
    try {
      if (current === null) await mirrors.create(definition);
      else {
        // This is not ideal, because an update has no condition: a change between these two calls is overwritten.
        const { current: newest } = await mirrors.preview(definition);
        if (newest === null || mirrorDifferences(current, newest).length > 0) throw changedSincePlan(`mirror ${name}`);
        await mirrors.update(definition);
      }
    } catch (error) {
      throw locatedError(error, source, this.#now());
    }
    this.mirrors.push(name);
    this.#writtenObjects++;
  }
}

/** Whether a refusal concerns the size of the whole write, and not one of its parts. */
function exceedsOneWrite(error: unknown): boolean {
  if (!(error instanceof EnvCliError)) return false;
  const field = error.details.violations[0]?.field;
  return field === undefined ? error.reason.endsWith('TOO_LARGE') : field === 'operations' || field === 'conditions';
}
