import type { Condition, EnvCliError, Environment, Operation } from '@env-cli/client';
import { copiedLabels, copiedVariables, type DefinedEnvironment, flattened, planClone } from '@env-cli/editing';
import { shellWord } from '@env-cli/support';

import { refusedError, usageError } from '../../errors/cli-error.ts';
import { readOptions, withClient, type Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { oneLine } from '../../output/text.ts';
import { writtenRevision } from '../../output/written-revision.ts';
import type { EmptyFlags } from '../../writing/empty-values.ts';
import { skippedField } from '../../writing/kept-values.ts';
import { writeModeOf } from '../../writing/mirror-wait.ts';
import type { RotatedFlags } from '../../writing/rotated-values.ts';
import { sendWrite } from '../../writing/send-write.ts';
import { submits } from '../../writing/submission.ts';
import { confirm, type WriteFlags } from '../../writing/write.ts';
import { temporaryNamesOf } from '../requests/temporary-values.ts';

export interface CopyFlags extends WriteFlags, EmptyFlags, RotatedFlags {
  readonly replace?: boolean;
  readonly create?: boolean;
  readonly flatten?: boolean;
}

/** `env-cli copy SOURCE TARGET`. Copies variables with all their attributes, labels and the description in one write. */
export async function copy(invocation: Invocation, source: string, target: string, flags: CopyFlags): Promise<void> {
  if (source === target) {
    throw usageError(
      `cannot copy ${oneLine(source)} to itself. To restore an earlier revision, run 'env-cli rollback ${shellWord(source)} REVISION'.`,
    );
  }
  const { replace = false, ifRevision } = flags;
  invocation.attempt = { environment: source, atRevision: invocation.settings.revision };
  let temporary: readonly string[] = [];
  const { response, rotated } = await withClient(invocation, async (client) => {
    const { environment: sourceEnvironment } = await client.environments.get(source, readOptions(invocation, 'full'));
    const copied = flags.flatten ? sourceEnvironment : { ...sourceEnvironment, variables: ownVariables(sourceEnvironment) };
    temporary = [...(await temporaryNamesOf(client, copied)).temporary];
    invocation.attempt = { environment: target, mayReplace: true, mayCreate: true };
    const before = replace ? await readTarget(() => client.environments.get(target), flags) : null;
    const revision = ifRevision ?? before?.modifyRevision;
    invocation.attempt = { ...invocation.attempt, ifRevision: revision };
    const conditions: Condition[] = revision === undefined ? [] : [{ kind: 'at-revision', environment: target, revision }];
    const origin = `copy of ${source} at revision ${sourceEnvironment.modifyRevision}`;
    // A review hides the copied secrets from a reader that may not reveal this origin.
    const reason = submits(flags) && flags.reason !== undefined ? `${origin}: ${flags.reason}` : (flags.reason ?? origin);
    const write = {
      operations: copyOperations(target, flags.flatten ? flattened(sourceEnvironment) : sourceEnvironment, before),
      conditions,
      options: {
        reason,
        ...writeModeOf(flags),
        ...(ifRevision === undefined && before?.home !== undefined && { home: before.home }),
      },
      guarded: before,
      keepsRotated: before !== null && flags.includeRotated !== true,
    };
    return await sendWrite(invocation, client, write, flags);
  });
  if (temporary.length > 0)
    await printMessage(invocation.io, `Temporary in ${source}, but without a return in ${target}: ${temporary.join(', ')}.`);
  await confirm(
    invocation,
    { ...response, ...skippedField(rotated.length) },
    flags,
    `${oneLine(target)} is a copy of ${oneLine(source)}${rotated.length > 0 ? ' except for the rotated variables' : ''}, at revision ${writtenRevision(response)}`,
  );
}

function ownVariables<Each extends { readonly origin?: string }>({ variables }: { readonly variables: readonly Each[] }): Each[] {
  return variables.filter(({ origin }) => origin === undefined);
}

export function haveSameParents(one: DefinedEnvironment, other: Environment | null): boolean {
  return (one.links?.parents ?? []).join() === (other?.links?.parents ?? []).join();
}

/** Returns the environment that will be replaced. Null: it does not exist, and `--create` is set. */
export async function readTarget(
  get: () => Promise<{ readonly environment: Environment }>,
  { create = false }: CopyFlags,
): Promise<Environment | null> {
  try {
    return (await get()).environment;
  } catch (error) {
    if (create && (error as EnvCliError).reason === 'ENVIRONMENT_NOT_FOUND') return null;
    throw error;
  }
}

/** Returns the operations that make `target` equal to `wanted`. `before`: current state of the target, or null if it does not exist. */
function copyOperations(target: string, sourceEnvironment: DefinedEnvironment, before: Environment | null): readonly Operation[] {
  const { name: source, description } = sourceEnvironment;
  const hidden = ownVariables(sourceEnvironment).find(({ value }) => value === null);
  if (hidden !== undefined)
    throw refusedError(`you have no access to the value of ${hidden.name} in ${source}. Nothing was written.`);
  if (before === null) return planClone(sourceEnvironment, target);
  const labels = copiedLabels(sourceEnvironment, before);
  const secretsBefore = new Set(before.variables.filter((each) => (each.template ?? each).secret).map(({ name }) => name));
  const variables = copiedVariables(sourceEnvironment, secretsBefore);
  const parents: Operation[] = haveSameParents(sourceEnvironment, before)
    ? []
    : [{ kind: 'set-parents', environment: target, parents: sourceEnvironment.links?.parents ?? [] }];
  const given = new Map(ownVariables(sourceEnvironment).map((variable) => [variable.name, variable]));
  // An update cannot remove the type of a variable, so the variable is removed and set again.
  const removed = ownVariables(before).filter(
    ({ name, type, expireTime }) =>
      !given.has(name) || (type !== null && given.get(name)!.type === null) || (expireTime && !given.get(name)!.expireTime),
  );
  return [
    { kind: 'unset', environment: target, names: removed.map(({ name }) => name) },
    { kind: 'set', environment: target, variables },
    {
      kind: 'label',
      environment: target,
      set: labels,
      remove: Object.keys(before.labels).filter((key) => !Object.hasOwn(labels, key)),
    },
    { kind: 'describe', environment: target, description },
    ...parents,
  ];
}
