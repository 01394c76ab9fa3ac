import type { Client, EnvCliError, Environments } from '@env-cli/client';
import { rotatedNotice, type RotatedVariable } from '@env-cli/editing';

import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { noteIfFrozen } from '../../output/frozen-notices.ts';
import { printMessage } from '../../output/io.ts';
import { writtenRevision } from '../../output/written-revision.ts';
import { printDryRun } from '../../writing/dry-run.ts';
import { endWrite, type WaitFlags, writeModeOf } from '../../writing/mirror-wait.ts';
import { printReturnNotes } from '../../writing/return-notes.ts';
import { keepRotated, readRotated, type RotatedFlags } from '../../writing/rotated-values.ts';
import { sendWrite, type SentWrite } from '../../writing/send-write.ts';
import { printSubmission, submits } from '../../writing/submission.ts';
import { revisionConditions } from '../../writing/write.ts';
import { expiryWarnings } from '../lifecycle/expiry.ts';
import { printDiff } from './diff.ts';

export interface RollbackFlags extends WaitFlags, RotatedFlags {
  readonly ifRevision?: number;
  readonly reason?: string;
}

interface Rollback {
  readonly environment: string;
  readonly revision: number;
  readonly flags: RollbackFlags;
  readonly rotated: readonly RotatedVariable[];
}

type Write = (client: Client, rotated: readonly RotatedVariable[]) => Promise<SentWrite>;

/** `env-cli rollback ENVIRONMENT REVISION [--dry-run]`. */
export async function rollback(
  invocation: Invocation,
  environment: string,
  revision: number,
  flags: RollbackFlags,
): Promise<void> {
  const { dryRun = false, ifRevision, reason = `rollback to revision ${revision}` } = flags;
  invocation.attempt = { environment, ifRevision, atRevision: revision };
  const findRotated = async (environments: Environments): Promise<readonly RotatedVariable[]> => {
    const rotated = await readRotated(environments, environment, revision, flags);
    if (rotated.length > 0) await printMessage(invocation.io, rotatedNotice(rotated, revision));
    return rotated;
  };
  const write: Write = async (client, rotated) => {
    const { environments } = client;
    const kept = await keepRotated(environments, environment, rotated);
    const operations = [{ kind: 'restore', environment, revision } as const, ...kept.operations];
    const conditions = [...revisionConditions(environment, flags), ...kept.conditions];
    return await sendWrite(invocation, client, { operations, conditions, options: { reason, ...writeModeOf(flags) } }, flags);
  };
  if (dryRun)
    return await withClient(invocation, async (client) =>
      showRollback(invocation, client, { environment, revision, flags, rotated: await findRotated(client.environments) }, write),
    );
  const { response, warnings, present, keepsRotated } = await withClient(invocation, async (client) => {
    const rotated = await findRotated(client.environments);
    const sent = await write(client, rotated);
    // The rollback is done, so an error of this read does not matter.
    const found = submits(flags) ? null : await client.environments.get(environment).catch(() => null);
    return { ...sent, present: found?.environment, keepsRotated: rotated.length > 0 };
  });
  if (submits(flags)) return await printSubmission(invocation, response);
  const mayDiffer =
    warnings?.some(({ code }) => code === 'SOURCES_CHANGED' || code === 'LINK_GRANT_NOT_RESTORED') ??
    present?.links !== undefined;
  const restored = mayDiffer ? 'definition' : 'state';
  const exception = keepsRotated ? ', except for the rotated variables' : '';
  if (!(await printAsData(invocation, response)))
    await printMessage(
      invocation.io,
      response.changed
        ? `${environment} has the ${restored} of revision ${revision} again${exception}. Its new revision is ${writtenRevision(response)}.`
        : `${environment} already has the ${restored} of revision ${revision}${exception}. Nothing was changed.`,
    );
  for (const warning of response.changed ? expiryWarnings(invocation, environment, present?.labels ?? {}) : [])
    await printMessage(invocation.io, warning);
  if (present !== undefined) await noteIfFrozen(invocation.io, present);
  await endWrite(invocation, response, flags);
}

/** Prints a comparison, which also works for a viewer. With links, only the preview shows the real effect. */
async function showRollback(
  invocation: Invocation,
  client: Client,
  { environment, revision, flags, rotated }: Rollback,
  preview: Write,
): Promise<void> {
  const { environments } = client;
  const { ifRevision } = flags;
  const sides = { name: environment, revision: 0, otherName: environment, otherRevision: revision };
  const view = invocation.settings.reveal ? 'full' : 'masked';
  const compared = await environments.diff(environment, { otherName: environment, otherRevision: revision, view });
  const difference = {
    ...compared,
    variables: compared.variables.filter(({ name }) => !rotated.some((each) => each.name === name)),
  };
  const tried = difference.rightExists
    ? await preview(client, rotated).then(
        ({ response }) => response,
        (error: EnvCliError) => skipPreview(invocation, error),
      )
    : null;
  if (tried === null && ifRevision !== undefined) {
    const present = difference.leftExists ? (await environments.get(environment, { home: false })).environment.modifyRevision : 0;
    if (present !== ifRevision)
      throw new CliError(exitCodes.conflict, `${environment} is at revision ${present}, not ${ifRevision}.`);
  }
  for (const warning of expiryWarnings(invocation, environment, difference.labelsAfter))
    await printMessage(invocation.io, warning);
  const isDerived = difference.variables.some(({ before, after }) =>
    [before, after].some((side) => side?.origin ?? side?.template),
  );
  if (
    tried?.preview &&
    (isDerived ||
      rotated.length > 0 ||
      tried.dependents ||
      tried.preview.changes.some((each) => each.linksBefore ?? each.linksAfter))
  ) {
    if (!(await printAsData(invocation, { ...difference, ...tried }))) await printDryRun(invocation, tried, flags);
    return;
  }
  await printDiff(invocation, sides, difference);
  await printReturnNotes(invocation, tried?.returns, false);
  if (isDerived)
    await printMessage(invocation.io, 'This compares resolved values. A rollback keeps the present values of sources.');
  if (invocation.output === 'table') await printMessage(invocation.io, 'Nothing was written.');
}

async function skipPreview({ io }: Invocation, error: EnvCliError): Promise<null> {
  if (error.code !== 'PERMISSION_DENIED') throw error;
  await printMessage(io, 'Without the rights write and reveal, this dry run checks neither schemas nor dependents.');
  return null;
}
