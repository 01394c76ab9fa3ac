import { isDeepStrictEqual } from 'node:util';

import type { Client, Warning } from '@env-cli/client';

import { CliError } from '../../errors/cli-error.ts';
import type { Invocation } from '../../invocation.ts';
import { formatCount } from '../../output/text.ts';
import { MirrorWait } from '../../writing/mirror-wait.ts';
import { sendWrite } from '../../writing/send-write.ts';
import { submits } from '../../writing/submission.ts';
import {
  changedSincePlan,
  locatedError,
  locatedWriteError,
  needsSplit,
  problemAfterWrites,
  withNothingWritten,
} from './located-error.ts';
import { mirrorDifferences } from './mirror-step.ts';
import { previewPlan } from './plan-preview.ts';
import type { EnvironmentStep, MirrorStep, Plan, SchemaStep, WriteFlags } from './plan.ts';
import { storedSchema } from './schema-step.ts';
import { exceedsOneWrite, writeSteps } from './step-write.ts';

/** Executes a plan: the schemas, then all environments in one write, then one mirror after another. */
export class PlanWriter {
  /** The revisions of the writes that changed environments. */
  readonly revisions: number[] = [];
  /** The names of the mirrors that were created or changed. */
  readonly mirrors: string[] = [];
  /** The names of the schemas that were created or changed. */
  readonly schemas: string[] = [];
  readonly warnings: Warning[] = [];
  readonly wait: MirrorWait;
  readonly #client: Client;
  readonly #flags: WriteFlags;
  readonly #invocation: Invocation;
  #writtenObjects = 0;

  constructor(invocation: Invocation, client: Client, flags: WriteFlags) {
    this.wait = new MirrorWait({ ...flags, returns: 'cancel' });
    this.#client = client;
    this.#flags = flags;
    this.#invocation = invocation;
  }

  /** The message of a failure says how much of the plan was written. */
  async write(plan: Plan): Promise<void> {
    const { schemas, environments, mirrors } = plan;
    try {
      // A wrong link in the files must not leave a changed schema.
      if (schemas.length > 0) await previewPlan(this.#client, plan, this.#flags, this.#invocation.io.now());
      for (const step of schemas) await this.#writeSchema(step);
      if (environments.length > 0) await this.#writeEnvironments(environments);
      for (const step of mirrors) await this.#writeMirror(step);
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      if (this.#writtenObjects > 0) {
        const part = `${this.#writtenObjects} of ${formatCount(schemas.length + environments.length + mirrors.length, 'object')}`;
        throw new CliError(
          error.exitCode,
          `${problemAfterWrites(error)} The plan was applied in part: the first ${part}. The next run continues.`,
        );
      }
      throw withNothingWritten(error);
    }
  }

  /** The capacity of a write depends on the state and on the mirrors, so only the cluster can say whether the steps fit. */
  async #writeEnvironments(steps: readonly EnvironmentStep[]): Promise<void> {
    try {
      const { changed, revision } = await this.wait.write((wait) =>
        writeSteps(this.#client, steps, async (write) => {
          const options = { reason: this.#flags.reason ?? 'env-cli apply', ...wait };
          const { response, warnings } = await sendWrite(this.#invocation, this.#client, { ...write, options }, this.#flags);
          this.warnings.push(...(warnings ?? []));
          return response;
        }),
      );
      if (changed) this.revisions.push(revision);
      this.#writtenObjects += steps.length;
    } catch (error) {
      // The parts of a request would be approved separately.
      if (steps.length === 1 || submits(this.#flags) || !exceedsOneWrite(error))
        throw locatedWriteError(error, steps, this.#invocation.io.now());
      if (this.#flags.split !== true) throw needsSplit(steps);
      const half = Math.ceil(steps.length / 2);
      await this.#writeEnvironments(steps.slice(0, half));
      await this.#writeEnvironments(steps.slice(half));
    }
  }

  async #writeSchema({ manifest: { name, source, schema }, current }: SchemaStep): Promise<void> {
    try {
      // As for a mirror, a change between these two calls is overwritten.
      if (!isDeepStrictEqual(await storedSchema(this.#client, name), current)) throw changedSincePlan(`schema ${name}`);
      await this.#client.schemas.put(schema);
    } catch (error) {
      throw locatedError(error, source, this.#invocation.io.now());
    }
    this.schemas.push(name);
    this.#writtenObjects++;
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
      throw locatedError(error, source, this.#invocation.io.now());
    }
    this.mirrors.push(name);
    this.#writtenObjects++;
  }
}
