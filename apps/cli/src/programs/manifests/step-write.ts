import { type Client, type Condition, EnvCliError, type Operation, type WriteAnswer } from '@env-cli/client';

import type { EnvironmentStep } from './plan.ts';

/** Number of attempts while sources keep changing. */
const attemptsMax = 8;
/** Number of changes of one environment since the plan that are examined. */
const changesMax = 16;

/** Sends steps as one write. A plan compares definitions, so it stays valid after inherited changes, such as those of an earlier part. */
export async function writeSteps(
  client: Client,
  steps: readonly EnvironmentStep[],
  send: (write: { readonly operations: readonly Operation[]; readonly conditions: readonly Condition[] }) => Promise<WriteAnswer>,
): Promise<WriteAnswer> {
  const operations = steps.flatMap((step) => step.operations);
  const conditions = new Map(steps.map(({ condition }) => [condition.environment, condition]));
  for (let attempt = 1; ; attempt++) {
    try {
      return await send({ operations, conditions: [...conditions.values()] });
    } catch (error) {
      if (!(error instanceof EnvCliError) || error.reason !== 'CONDITION_FAILED' || attempt === attemptsMax) throw error;
      const { environments } = await client.environments.batchGet([...conditions.keys()], { consistency: 'strong' });
      let hasAdvanced = false;
      for (const { name, modifyRevision, links } of environments) {
        const condition = conditions.get(name)!;
        if (links === undefined || modifyRevision === condition.revision || !(await hasOnlyInherited(client, condition)))
          continue;
        conditions.set(name, { ...condition, revision: modifyRevision });
        hasAdvanced = true;
      }
      if (!hasAdvanced) throw error;
    }
  }
}

async function hasOnlyInherited(
  { environments }: Client,
  { environment, revision }: EnvironmentStep['condition'],
): Promise<boolean> {
  const { items } = (await environments.history(environment, { consistency: 'strong', pageSize: changesMax }).pages().next())
    .value!;
  const later = items.filter((change) => change.revision > revision);
  if (later.length === 0 || !later.every(({ causes }) => causes?.length)) return false;
  // The change that the plan saw can be compacted. The state before the first later change shows that none is missing.
  const { environment: before } = await environments.get(environment, { revision: later.at(-1)!.revision - 1 });
  return before.modifyRevision === revision;
}

/** Whether a refusal concerns the size of the whole write, and not one of its parts. */
export function exceedsOneWrite(error: unknown): boolean {
  if (!(error instanceof EnvCliError)) return false;
  if (error.reason === 'LINK_LIMIT') return error.details.metadata['limit'] === 'commandRowsMax';
  const field = error.details.violations[0]?.field;
  return field === undefined ? error.reason.endsWith('TOO_LARGE') : /^(?:write\.)?(?:operations|conditions)$/.test(field);
}
