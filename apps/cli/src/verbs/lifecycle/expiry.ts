import type { Client, Environment } from '@env-cli/client';
import { expiryLabel } from '@env-cli/editing';

import { refusedError } from '../../errors/cli-error.ts';
import { expiryLabelValue, expiryOf } from '../../formats/expiry-label.ts';
import type { Invocation } from '../../invocation.ts';
import { proposedCommand } from '../../output/proposed-commands.ts';
import { formatTime } from '../../output/text.ts';

export interface ExpiryChange {
  readonly set: Environment['labels'];
  readonly remove: readonly string[];
  /** Continues the sentence that confirms the write. */
  readonly note: string;
}

/** The change of the labels for `--delete-after`. Null without the option. Throws if the environment cannot expire. */
export async function expiryChangeOf(
  client: Client,
  environment: string,
  { deleteAfter: time }: { readonly deleteAfter?: Date | null },
): Promise<ExpiryChange | null> {
  if (time === undefined) return null;
  if (time === null) return { set: {}, remove: [expiryLabel], note: '. It does not expire' };
  const obstacle = await expiryObstacle(client, environment);
  if (obstacle !== null) throw refusedError(`${environment} cannot expire, because ${obstacle}. Omit --delete-after.`);
  return { set: { [expiryLabel]: expiryLabelValue(time) }, remove: [], note: `. It expires at ${formatTime(time)}` };
}

/** Why an environment does not expire, or null. */
export async function expiryObstacle(client: Client, environment: string): Promise<string | null> {
  // An exempt principal could delete it, so the refusal of the cluster is not enough.
  for await (const _ of client.protections.list({ environment })) return 'it is protected';
  return (await client.regions.isShared(environment))
    ? 'a deletion in a shared placement can miss a later time from another region'
    : null;
}

/** For a write that restores labels. */
export function expiryWarnings({ io, settings }: Invocation, environment: string, labels: Environment['labels']): string[] {
  const time = expiryOf(labels);
  if (!(time instanceof Date)) return [];
  const command = proposedCommand(settings.namespace, 'set', environment, '--delete-after', '7d');
  const state = time <= io.now() ? 'expired' : 'expires';
  return [`This state of ${environment} ${state} at ${formatTime(time)}. To keep it longer, run ${command}.`];
}
