import type { Client, RedactAnswer } from '@env-cli/client';
import { preparedVariable } from '@env-cli/rotation';

import { assertOnlyNames } from '../../arguments/assignments.ts';
import { confirm, type ConfirmFlags, withNamespace } from '../../arguments/confirm.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';
import { proposedCommand } from '../../output/proposed-commands.ts';
import { oneLine } from '../../output/text.ts';
import { earlierPlacesOf } from '../../writing/earlier-places.ts';
import { rotationStatesOf } from './rotation-states.ts';

const remains = `The bytes remain in these places:
- the state of each member, encrypted like any value, until a compaction passes this revision;
- the Raft log and free space on the disks, until they are overwritten;
- earlier backups. After a restore of one, repeat this command;
- earlier versions at the targets of mirrors, caches of clients, and copies in other variables.
Only the service that accepts a value can make it useless.`;

/** `env-cli redact ENVIRONMENT NAME…`. It checks all names before it changes anything. */
export async function redact(
  invocation: Invocation,
  environment: string,
  given: readonly string[],
  flags: ConfirmFlags,
): Promise<void> {
  assertOnlyNames('redact', given);
  const [{ io, settings }, variables] = [invocation, [...new Set(given)]];
  const subject = oneLine(`${variables.join(', ')} in ${withNamespace(invocation, environment)}`);
  invocation.attempt = { environment, variables };
  await withClient(invocation, async (client) => {
    const redactAll = async (dryRun: boolean): Promise<RedactAnswer> => {
      const responses = [];
      for (const variable of variables) responses.push(await client.environments.redact(environment, variable, { dryRun }));
      return responses.at(-1)!;
    };
    const tried = await redactAll(true);
    await printMessage(
      io,
      `This hides the earlier values of ${subject} for ever, also in dependents. No rollback can restore them.`,
    );
    for (const line of await presentLines(client, environment, variables)) await printMessage(io, line);
    const earlierPlaces = await earlierPlacesOf(client, environment, variables);
    if (flags.dryRun !== true && flags.yes !== true) await confirm(io, 'Redact them?');
    const { revision, otherRegions } = flags.dryRun === true ? tried : await redactAll(false);
    await printAsData(invocation, { environment, variables, revision, otherRegions, earlierPlaces, done: flags.dryRun !== true });
    await printMessage(
      io,
      flags.dryRun === true
        ? 'Nothing was changed.'
        : `The values of ${subject} that ended up to revision ${revision} are redacted.\n${remains}`,
    );
    for (const place of earlierPlaces) {
      const command = proposedCommand(settings.namespace, 'redact', place.environment, place.variable);
      await printMessage(io, `The history of an earlier name has values too. To hide them, run ${command}.`);
    }
    for (const state of await rotationStatesOf(invocation, client, environment, variables)) {
      const command = proposedCommand(settings.namespace, 'redact', state, preparedVariable);
      await printMessage(
        io,
        `The rotation has also stored each password in the history of ${state}. To hide them, run ${command}.`,
      );
    }
    if (otherRegions.length > 0)
      await printMessage(io, oneLine(`Each region has its own history. Run the command in ${otherRegions.join(', ')} too.`));
  });
}

/** An operator who has forgotten to replace a leaked value must notice it. */
async function presentLines({ environments }: Client, environment: string, variables: readonly string[]): Promise<string[]> {
  const [present] = (await environments.batchGet([environment], { consistency: 'strong' })).environments;
  return (present?.variables ?? [])
    .filter(({ name }) => variables.includes(name))
    .map(
      ({ name, modifyRevision }) => `The present value of ${name}, last changed at revision ${modifyRevision}, stays readable.`,
    );
}
