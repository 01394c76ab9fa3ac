import type { Updates } from '@env-cli/client';

import { usageError } from '../../errors/cli-error.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';
import { writtenRevision } from '../../output/written-revision.ts';
import { warnOfFrozenPlainValues } from '../links/frozen-plain-values.ts';
import { printSubmission, submits } from '../requests/submission.ts';
import { printDryRun } from './dry-run.ts';
import { printMirrorMoves } from './mirror-moves.ts';
import { endWrite } from './mirror-wait.ts';
import { assertOnlyNames, propertiesOf, setOptions, type PropertyFlags, type WriteFlags } from './write.ts';

export type MarkFlags = PropertyFlags & WriteFlags;

const earlierReaders =
  'Anyone who has read a value before still knows it, and mirrors may have copied it as a plain value. If that matters, replace the value.\n' +
  'A mirror that has adopted it as an unencrypted parameter, and still delivers it, holds the variable until you allow --encrypt-adopted.';

/** `env-cli mark ENVIRONMENT NAME…`. Changes the properties of variables, and neither reads nor sends their values. */
export async function mark(
  invocation: Invocation,
  environment: string,
  names: readonly string[],
  flags: MarkFlags,
): Promise<void> {
  assertOnlyNames('mark', names);
  const properties = propertiesOf(flags);
  if (Object.keys(properties).length === 0) throw usageError('mark needs --secret, --no-secret, --comment, --type or --expires');
  const variables: Updates = Object.fromEntries(names.map((name) => [name, { keepValue: true, ...properties }]));
  invocation.attempt = { environment, ifRevision: flags.ifRevision, variables: Object.keys(variables) };
  const { secret } = flags;
  const response = await withClient(invocation, async (client) => {
    const result = await client.environments.set(environment, variables, setOptions(flags));
    if (secret === undefined) return result;
    const assumed = names.map((name) => ({ name, before: { secret: !secret }, after: { secret } }));
    await printMirrorMoves(invocation.io, client, environment, result, assumed);
    if (secret && flags.dryRun !== true && !submits(flags)) await warnOfFrozenPlainValues(invocation, client, environment, names);
    return result;
  });
  if (response.preview !== undefined) return await printDryRun(invocation, response, flags);
  if (submits(flags)) return await printSubmission(invocation, response);
  if (!(await printAsData(invocation, response))) {
    const { io } = invocation;
    if (!response.changed) await printMessage(io, 'Nothing was changed, because the variables already have these properties.');
    else await printMessage(io, `${environment} is at revision ${writtenRevision(response)}.`);
    if (response.changed && flags.secret === true) await printMessage(io, earlierReaders);
  }
  await endWrite(invocation, response, flags);
}
