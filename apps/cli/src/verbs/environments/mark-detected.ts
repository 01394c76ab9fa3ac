import type { Updates } from '@env-cli/client';
import { unmarkedSecretsOf } from '@env-cli/editing';

import { usageError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';
import { listNames } from '../../output/name-list.ts';
import { endDryRuns } from '../../writing/dry-run.ts';
import { MirrorWait } from '../../writing/mirror-wait.ts';
import { sendWrite } from '../../writing/send-write.ts';
import { printRequests, submits } from '../../writing/submission.ts';
import { writeOptionsOf } from '../../writing/write.ts';
import { earlierReaders, type MarkFlags, printEarlierNames } from './mark.ts';
import { propertiesOf } from './write.ts';

/** `env-cli mark SCOPE --detect-secrets`. Marks the stored plain values that a member would mark if they were new, in one write for each environment. */
export async function markDetected(
  invocation: Invocation,
  scope: string,
  names: readonly string[],
  flags: MarkFlags,
): Promise<void> {
  if (names.length > 0 || Object.keys(propertiesOf(flags)).length > 0 || flags.ifRevision !== undefined)
    throw usageError('--detect-secrets chooses the variables itself. Name only an environment, a folder, or /');
  if (scope === '') throw usageError('the scope is empty. For all environments, write /');
  const { io } = invocation;
  const prefix = scope === '/' ? '' : scope;
  const wait = new MirrorWait(flags);
  const marked: { readonly environment: string; readonly name: string }[] = [];
  await withClient(invocation, async (client) => {
    invocation.attempt = { environment: scope };
    const isFolder = scope.endsWith('/');
    const environments = isFolder ? client.environments.list({ prefix }) : [(await client.environments.get(scope)).environment];
    for await (const stored of environments) {
      const [environment, found] = [stored.name, unmarkedSecretsOf(stored)];
      if (found.length === 0) continue;
      invocation.attempt = { environment, variables: found };
      const variables: Updates = Object.fromEntries(found.map((name) => [name, { keepValue: true, secret: true }]));
      const operations = [{ kind: 'set', environment, variables }] as const;
      await wait.write(async (mode) => {
        const options = { ...writeOptionsOf(flags), ...mode };
        return (await sendWrite(invocation, client, { operations, options }, flags)).response;
      });
      marked.push(...found.map((name) => ({ environment, name })));
      const isDone = flags.dryRun !== true && !submits(flags);
      await printMessage(io, `${isDone ? 'Marked' : 'To be marked'} as secrets in ${environment}: ${listNames(found)}.`);
      if (isDone) await printEarlierNames(invocation, client, environment, found);
    }
  });
  await printAsData(invocation, { marked, ...(submits(flags) && { requests: wait.requests }) });
  if (flags.dryRun === true) return await endDryRuns(invocation, marked.length > 0);
  if (submits(flags) && marked.length > 0)
    return invocation.output === 'table' ? await printRequests(invocation, wait.requests) : undefined;
  await printMessage(io, marked.length === 0 ? 'No plain value looks like a secret. Nothing was changed.' : earlierReaders);
  await wait.end(invocation);
}
