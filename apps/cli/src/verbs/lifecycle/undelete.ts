import type { Change, Client, Operation } from '@env-cli/client';
import { listNote, partialUndelete, planClone } from '@env-cli/editing';
import { shellWord } from '@env-cli/support';

import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { formatLinkScope } from '../../output/link-text.ts';
import { proposedCommand } from '../../output/proposed-commands.ts';
import { writtenRevision } from '../../output/written-revision.ts';
import { writeModeOf } from '../../writing/mirror-wait.ts';
import { sendWrite } from '../../writing/send-write.ts';
import type { WriteFlags } from '../../writing/write.ts';
import { expiryWarnings } from './expiry.ts';
import { confirmWithNotes } from './linked-write.ts';

/** `env-cli undelete ENVIRONMENT`. Restores the state just before the deletion. */
export async function undelete(invocation: Invocation, environment: string, flags: WriteFlags): Promise<void> {
  invocation.attempt = { environment };
  await withClient(invocation, async (client) => {
    const { deletion, home } = await readDeletion(client, environment);
    const revision = deletion.revision - 1;
    const { operations, omitted } = await planOf(client, environment, { revision, home }, deletion);
    const reason = flags.reason ?? `undo of the deletion at revision ${deletion.revision}`;
    const options = { reason, ...writeModeOf({ ...flags, returns: 'restore' }), home };
    const write = { operations, conditions: [{ kind: 'absent', environment } as const], options };
    const { response, warnings } = await sendWrite(invocation, client, write, flags);
    // A deletion ends the link grants like a revocation. The member knows that only if the write is a restore.
    const isWarned = warnings?.some(({ code }) => code === 'LINK_GRANT_NOT_RESTORED');
    const grants = (isWarned ? [] : (deletion.linksBefore?.grants ?? [])).map(({ scope, variables }) => {
      const words = [environment, formatLinkScope(scope), ...(variables.length === 0 ? [] : ['--only', variables.join()])];
      return `A link grant does not return. To give it again, run ${proposedCommand(invocation.settings.namespace, 'link', 'grant', ...words)}.`;
    });
    const notes = [
      ...listNote('These variables are redacted, and do not return', omitted),
      ...grants,
      ...expiryWarnings(invocation, environment, deletion.labelsBefore),
    ];
    await confirmWithNotes(
      invocation,
      response,
      flags,
      `${environment} exists again, at revision ${writtenRevision(response)}`,
      notes,
    );
  });
}

async function planOf(
  { environments }: Client,
  environment: string,
  past: { readonly revision: number; readonly home: string | false },
  deletion: Change,
): Promise<{ readonly operations: readonly Operation[]; readonly omitted: readonly string[] }> {
  const partial = partialUndelete(deletion.variables.flatMap(({ before }) => before ?? []));
  if (partial === null) return { operations: [{ kind: 'restore', environment, revision: past.revision }], omitted: [] };
  const { kept: variables, omitted } = partial;
  const { environment: state } = await environments.get(environment, {
    ...past,
    variables,
    view: variables.length > 0 ? 'full' : 'masked',
  });
  const kept = { ...state, variables: state.variables.filter(({ redacted }) => !redacted) };
  return { operations: planClone(kept, environment), omitted };
}

async function readDeletion(
  { environments }: Client,
  name: string,
): Promise<{ readonly deletion: Change; readonly home: string | false }> {
  for await (const { items, header } of environments.history(name, { pageSize: 1 }).pages()) {
    const [last] = items;
    if (last?.kind === 'deleted') return { deletion: last, home: header.home ?? false };
    break;
  }
  if ((await environments.batchGet([name])).environments.length > 0)
    throw new CliError(
      exitCodes.conflict,
      `${name} exists. For an earlier state, run 'env-cli rollback ${shellWord(name)} REVISION'.`,
    );
  throw new CliError(exitCodes.notFound, `${name} never existed, or its history was compacted. See 'env-cli list --deleted'.`);
}
