import type { Client, DiffAnswer, EnvCliError, Environment, Environments, LinkGrant, WriteAnswer } from '@env-cli/client';
import { rotatedNotice, type RotatedVariable } from '@env-cli/editing';

import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { proposedCommand } from '../../errors/link-advice.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { printAsData } from '../../output/data-output.ts';
import { noteIfFrozen } from '../../output/frozen-notices.ts';
import { formatLinkScope } from '../../output/link-text.ts';
import { writtenRevision } from '../../output/written-revision.ts';
import { expiryWarnings } from '../lifecycle/expiry.ts';
import { keepRotated, readRotated, type RotatedFlags } from '../lifecycle/rotated-values.ts';
import { printReturnNotes } from '../requests/return-notes.ts';
import { printSubmission, submits } from '../requests/submission.ts';
import { printDiff } from './diff.ts';
import { printDryRun } from './dry-run.ts';
import { printMirrorMoves } from './mirror-moves.ts';
import { endWrite, type WaitFlags, writeModeOf } from './mirror-wait.ts';
import { markAdvice } from './secret-marks-hint.ts';
import { revisionConditions } from './write.ts';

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

type Write = (client: Client, rotated: readonly RotatedVariable[]) => Promise<WriteAnswer>;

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
    const response = await environments.write(
      {
        operations: [{ kind: 'restore', environment, revision }, ...kept.operations],
        conditions: [...revisionConditions(environment, flags), ...kept.conditions],
      },
      { reason, ...writeModeOf(flags) },
    );
    await printMirrorMoves(invocation.io, client, environment, response);
    return response;
  };
  if (dryRun)
    return await withClient(invocation, async (client) =>
      showRollback(invocation, client, { environment, revision, flags, rotated: await findRotated(client.environments) }, write),
    );
  if (submits(flags))
    return await printSubmission(
      invocation,
      await withClient(invocation, async (client) => write(client, await findRotated(client.environments))),
    );
  const { response, unmarked, differing, past, present, keepsRotated } = await withClient(invocation, async (client) => {
    const { environments } = client;
    const rotated = await findRotated(environments);
    const written = await write(client, rotated);
    // The rollback is done, so an error in the hint does not matter.
    const read = (at: number): Promise<Environment | null> =>
      environments.get(environment, { revision: at }).then(
        (found) => found.environment,
        () => null,
      );
    return {
      past: await read(revision),
      present: await read(0),
      response: written,
      keepsRotated: rotated.length > 0,
      differing: await environments.diff(environment, { otherRevision: revision }).then(derivedNamesOf, () => []),
      unmarked: written.changed ? await unmarkedBy(environments, environment, written.revision).catch(() => []) : [],
    };
  });
  const lost = present === null ? [] : (past?.links?.grants ?? []).filter((grant) => !hasGrant(present, grant));
  const restored = differing.length === 0 && lost.length === 0 ? 'state' : 'definition';
  const exception = keepsRotated ? ', except for the rotated variables' : '';
  if (!(await printAsData(invocation, response)))
    await printMessage(
      invocation.io,
      response.changed
        ? `${environment} has the ${restored} of revision ${revision} again${exception}. Its new revision is ${writtenRevision(response)}.`
        : `${environment} already has the ${restored} of revision ${revision}${exception}. Nothing was changed.`,
    );
  if (differing.length > 0)
    await printMessage(
      invocation.io,
      `Because sources have changed, these variables still differ from revision ${revision}: ${differing.join(', ')}.`,
    );
  for (const warning of response.changed ? expiryWarnings(invocation, environment, present?.labels ?? {}) : [])
    await printMessage(invocation.io, warning);
  for (const grant of lost) {
    const command = linkGrantCommand(invocation, environment, grant);
    await printMessage(
      invocation.io,
      `A rollback restores no link grant. To give that of revision ${revision} again, run ${command}.`,
    );
  }
  if (present !== null) await noteIfFrozen(invocation.io, present);
  if (unmarked.length > 0) {
    const problem = `The rollback removed the secret mark of ${unmarked.join(', ')}, so every viewer can read the value.`;
    await printMessage(invocation.io, `${problem} ${markAdvice(invocation, environment, unmarked)}`);
  }
  await endWrite(invocation, response, flags);
}

/** Prints a comparison, which also works for a viewer and at an earlier member. With links, only the preview shows the real effect. */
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
    ? await preview(client, rotated).catch((error: EnvCliError) => skipPreview(invocation, error))
    : null;
  if (tried === null && ifRevision !== undefined) {
    const present = difference.leftExists ? (await environments.get(environment, { home: false })).environment.modifyRevision : 0;
    if (present !== ifRevision)
      throw new CliError(exitCodes.conflict, `${environment} is at revision ${present}, not ${ifRevision}.`);
  }
  for (const warning of expiryWarnings(invocation, environment, difference.labelsAfter))
    await printMessage(invocation.io, warning);
  const isDerived = derivedNamesOf(difference).length > 0;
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
  if (error.code === 'UNIMPLEMENTED') return null;
  if (error.code !== 'PERMISSION_DENIED') throw error;
  await printMessage(io, 'Without the rights write and reveal, this dry run checks neither schemas nor dependents.');
  return null;
}

export function linkGrantCommand({ settings }: Invocation, source: string, { scope, variables }: Required<LinkGrant>): string {
  const only = variables.length === 0 ? [] : ['--only', variables.join()];
  return proposedCommand(settings.namespace, 'link', 'grant', source, formatLinkScope(scope), ...only);
}

function hasGrant({ links }: Environment, { scope, variables }: Required<LinkGrant>): boolean {
  const granted = links?.grants.find((each) => each.scope === scope)?.variables;
  return granted?.length === 0 || (variables.length > 0 && variables.every((name) => granted?.includes(name)));
}

function derivedNamesOf({ variables }: DiffAnswer): readonly string[] {
  return variables
    .filter(({ before, after }) => [before, after].some((side) => side?.origin ?? side?.template))
    .map(({ name }) => name);
}

/** The variables that stopped being secrets at a revision. */
async function unmarkedBy(environments: Environments, environment: string, revision: number): Promise<readonly string[]> {
  for await (const { variables } of environments.history(environment, { revision, pageSize: 1 }))
    return variables.filter(({ before, after }) => before?.secret === true && after?.secret === false).map(({ name }) => name);
  return [];
}
