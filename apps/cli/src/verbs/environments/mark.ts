import type { Client, Updates } from '@env-cli/client';

import { assertOnlyNames } from '../../arguments/assignments.ts';
import { usageError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';
import { proposedCommand } from '../../output/proposed-commands.ts';
import { writtenRevision } from '../../output/written-revision.ts';
import { printDryRun } from '../../writing/dry-run.ts';
import { earlierPlacesOf } from '../../writing/earlier-places.ts';
import { endWrite } from '../../writing/mirror-wait.ts';
import { printSubmission, submits } from '../../writing/submission.ts';
import { type WriteFlags, writeOne } from '../../writing/write.ts';
import { propertiesOf, type PropertyFlags } from './write.ts';

export type MarkFlags = PropertyFlags & WriteFlags & { readonly detectSecrets?: boolean };

export const earlierReaders =
  'Anyone who has read a value before still knows it, and mirrors may have copied it as a plain value. If that matters, replace the value.';

/** `env-cli mark ENVIRONMENT NAME…`. Changes the properties of variables, and neither reads nor sends their values. */
export async function mark(
  invocation: Invocation,
  environment: string,
  names: readonly string[],
  flags: MarkFlags,
): Promise<void> {
  assertOnlyNames('mark', names);
  if (names.length === 0) throw usageError('mark needs the names of variables, or --detect-secrets');
  const properties = propertiesOf(flags);
  if (Object.keys(properties).length === 0) throw usageError('mark needs --secret, --no-secret, --comment, --type or --expires');
  const variables: Updates = Object.fromEntries(names.map((name) => [name, { keepValue: true, ...properties }]));
  invocation.attempt = { environment, ifRevision: flags.ifRevision, variables: Object.keys(variables) };
  const response = await writeOne(invocation, { kind: 'set', environment, variables }, flags);
  if (response.preview !== undefined) return await printDryRun(invocation, response, flags);
  if (submits(flags)) return await printSubmission(invocation, response);
  if (!(await printAsData(invocation, response))) {
    const { io } = invocation;
    if (!response.changed) await printMessage(io, 'Nothing was changed, because the variables already have these properties.');
    else await printMessage(io, `${environment} is at revision ${writtenRevision(response)}.`);
    if (response.changed && flags.secret === true) {
      const command = proposedCommand(
        invocation.settings.namespace,
        'uses',
        environment,
        names.length === 1 ? names[0]! : 'NAME',
        '--copies',
      );
      await printMessage(
        io,
        `${earlierReaders} Copies get no mark. To find them, a user with the right reveal can run ${command}.`,
      );
    }
  }
  if (flags.secret === true) await withClient(invocation, (client) => printEarlierNames(invocation, client, environment, names));
  await endWrite(invocation, response, flags);
}

/** A mark does not reach the history of the name that a variable had before `rename` or `move`. */
export async function printEarlierNames(
  { io, settings }: Invocation,
  client: Client,
  environment: string,
  names: readonly string[],
): Promise<void> {
  // The write is done, and its author may have no right to read the history.
  for (const place of await earlierPlacesOf(client, environment, names).catch(() => [])) {
    const command = proposedCommand(settings.namespace, 'redact', place.environment, place.variable);
    await printMessage(
      io,
      `Viewers can still read plain values in the history of an earlier name. To hide them, an administrator can run ${command}.`,
    );
  }
}
