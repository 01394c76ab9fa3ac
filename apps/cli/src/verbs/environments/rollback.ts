import type { Client } from '@env-cli/client';

import { withClient, type Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { printAsData } from '../../output/data-output.ts';
import { writtenRevision } from '../../output/written-revision.ts';
import { printDiff } from './diff.ts';
import { assertMirrored, writeModeOf, type WaitFlags } from './mirror-wait.ts';
import { markAdvice } from './secret-marks-hint.ts';

export interface RollbackFlags extends WaitFlags {
  readonly ifRevision?: number;
  readonly reason?: string;
}

/** `env-cli rollback ENVIRONMENT REVISION [--dry-run]`. */
export async function rollback(
  invocation: Invocation,
  environment: string,
  revision: number,
  flags: RollbackFlags,
): Promise<void> {
  const { dryRun = false, ifRevision, reason = `rollback to revision ${revision}` } = flags;
  invocation.attempt = { environment, ifRevision, atRevision: revision };
  if (dryRun) {
    const view = invocation.settings.reveal ? 'full' : 'masked';
    const sides = { name: environment, revision: 0, otherName: environment, otherRevision: revision };
    const response = await withClient(invocation, ({ environments }) =>
      environments.diff(environment, { otherName: environment, otherRevision: revision, view }),
    );
    await printDiff(invocation, sides, response);
    if (invocation.output === 'table') await printMessage(invocation.io, 'Nothing was written.');
    return;
  }
  const { response, unmarked } = await withClient(invocation, async ({ environments }) => {
    const written = await environments.write(
      {
        operations: [{ kind: 'restore', environment, revision }],
        conditions: ifRevision === undefined ? [] : [{ kind: 'at-revision', environment, revision: ifRevision }],
      },
      { reason, ...writeModeOf(flags) },
    );
    // The rollback is done, so an error in the hint does not matter.
    return {
      response: written,
      unmarked: written.changed ? await unmarkedBy(environments, environment, written.revision).catch(() => []) : [],
    };
  });
  if (!(await printAsData(invocation, response)))
    await printMessage(
      invocation.io,
      response.changed
        ? `${environment} has the state of revision ${revision} again. Its new revision is ${writtenRevision(response)}.`
        : `${environment} already has the state of revision ${revision}. Nothing was changed.`,
    );
  if (unmarked.length > 0) {
    const problem = `The rollback removed the secret mark of ${unmarked.join(', ')}, so every viewer can read the value.`;
    await printMessage(invocation.io, `${problem} ${markAdvice(invocation, environment, unmarked)}`);
  }
  assertMirrored(response);
}

/** The variables that stopped being secrets at a revision. */
async function unmarkedBy(
  environments: Client['environments'],
  environment: string,
  revision: number,
): Promise<readonly string[]> {
  for await (const { variables } of environments.history(environment, { revision, pageSize: 1 }))
    return variables.filter(({ before, after }) => before?.secret === true && after?.secret === false).map(({ name }) => name);
  return [];
}
