import { withClient, type Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { printAsData } from '../../output/data-output.ts';
import { printDiff } from './diff.ts';
import { assertMirrored, waitOptions, type WaitFlags } from './mirror-wait.ts';

export interface RollbackFlags extends WaitFlags {
  readonly dryRun?: boolean;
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
  const response = await withClient(invocation, ({ environments }) =>
    environments.write(
      {
        operations: [{ kind: 'restore', environment, revision }],
        conditions: ifRevision === undefined ? [] : [{ kind: 'at-revision', environment, revision: ifRevision }],
      },
      { reason, ...waitOptions(flags) },
    ),
  );
  if (!(await printAsData(invocation, response)))
    await printMessage(
      invocation.io,
      response.changed
        ? `${environment} has the state of revision ${revision} again. Its new revision is ${response.revision}.`
        : `${environment} already has the state of revision ${revision}. Nothing was changed.`,
    );
  assertMirrored(response);
}
