import { confirmDeletion, type ConfirmFlags } from '../../arguments/confirm.ts';
import { refusedError } from '../../errors/cli-error.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';
import { printWarnings } from '../../output/warnings.ts';
import { compactionWarnings } from '../regions/history-losses.ts';

type Limit = { readonly revision: number } | { readonly ageMs: number };

/** `env-cli cluster compact REVISION` and `env-cli cluster compact --older-than AGE`. */
export async function compact(invocation: Invocation, limit: Limit, flags: ConfirmFlags): Promise<void> {
  const keptMs = 'ageMs' in limit ? limit.ageMs : null;
  await printWarnings(invocation.io, await withClient(invocation, (client) => compactionWarnings(invocation, client, keptMs)));
  if (flags.dryRun === true) return await preview(invocation, limit);
  await confirmDeletion(
    invocation,
    flags,
    `${lossOf(invocation, limit)}. You cannot undo it. To keep these records, first run 'env-cli audit export'`,
  );
  const response = await withClient(invocation, ({ cluster }) =>
    'revision' in limit ? cluster.compact(limit.revision) : cluster.compactOlderThan(Math.ceil(limit.ageMs)),
  );
  if (!(await printAsData(invocation, response)))
    await printMessage(invocation.io, `The history starts at revision ${response.compactedRevision}.`);
}

/** No call returns the revision of a time, so the preview of an age names the time. */
async function preview(invocation: Invocation, limit: Limit): Promise<void> {
  const { revision, compactedRevision } = await withClient(invocation, ({ cluster }) => cluster.status());
  if ('revision' in limit && limit.revision > revision)
    throw refusedError(`revision ${limit.revision} does not exist yet. Name a revision up to ${revision}.`);
  const before = 'revision' in limit ? { beforeRevision: limit.revision } : { beforeTime: timeBefore(invocation, limit.ageMs) };
  if (await printAsData(invocation, { dryRun: true, revision, compactedRevision, ...before })) return;
  const loss = 'revision' in limit && limit.revision <= compactedRevision ? 'nothing' : lossOf(invocation, limit);
  const history = `The history has the revisions ${compactedRevision} to ${revision}.`;
  await printMessage(
    invocation.io,
    `${history} This would delete ${loss}. Nothing was changed. A dry run does not check your right to compact.`,
  );
}

function lossOf(invocation: Invocation, limit: Limit): string {
  const end = 'revision' in limit ? `revision ${limit.revision}` : timeBefore(invocation, limit.ageMs);
  return `the history of all namespaces before ${end}. That erases the audit records of the writes in it`;
}

function timeBefore({ io }: Invocation, ageMs: number): string {
  return new Date(Math.max(0, io.now().getTime() - ageMs)).toISOString();
}
