import type { Change, EnvCliError, WatchEvent } from '@env-cli/client';

import { namesOfScope } from '../../arguments/filled-argument.ts';
import { UpdateNotices } from '../../consuming/update-notices.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { formatDataLine } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { formatTime, oneLine } from '../../output/text.ts';
import { changeSummary } from '../../writing/change-lines.ts';

export interface WatchFlags {
  readonly prefix?: string;
  readonly selector?: string;
  readonly fromRevision?: number;
}

/** `env-cli watch [ENVIRONMENT]`. Prints one line for each change until it is interrupted. */
export async function watch(invocation: Invocation, environment: string | undefined, flags: WatchFlags): Promise<void> {
  const { settings, io } = invocation;
  const { selector = '', fromRevision = 0 } = flags;
  if (environment !== undefined) invocation.attempt = { environment };
  await withClient(invocation, async (client) => {
    const notices = new UpdateNotices((sentence) => void printMessage(io, `env-cli: ${sentence}`).catch(() => undefined));
    let startRevision = fromRevision;
    let resumeToken = '';
    for (;;) {
      const events = client.environments.watch({
        ...(environment === undefined ? { prefix: namesOfScope(flags.prefix ?? '') } : { name: environment }),
        selector,
        startRevision,
        resumeToken,
        view: settings.reveal ? 'full' : 'masked',
        signal: io.interrupted,
        onInterrupted: (error) => notices.stopped(error),
        onResumed: () => notices.resumed(),
      });
      events.started.then(() => notices.resumed()).catch(() => undefined);
      try {
        for await (const event of events) {
          if (event.kind === 'changes') await printChanges(invocation, event);
          startRevision = event.revision + 1;
        }
        return;
      } catch (error) {
        if ((error as EnvCliError).reason !== 'RIGHTS_CHANGED') throw error;
        if (events.spansRegions) ({ resumeToken } = events);
        startRevision = Math.max(startRevision, await events.started.catch(() => startRevision));
        await printMessage(io, 'env-cli: your rights have changed; continuing with the environments that you can see now');
      }
    }
  });
}

async function printChanges(invocation: Invocation, event: Extract<WatchEvent, { readonly kind: 'changes' }>): Promise<void> {
  for (const change of event.changes) {
    const data = await formatDataLine(invocation.output, { ...change, resumeToken: event.resumeToken });
    await printData(invocation.io, data ?? formatChange(change, invocation));
  }
}

function formatChange(change: Change, { style }: Invocation): string {
  const colour = { created: style.green, updated: style.yellow, deleted: style.red, left: style.red }[change.kind];
  const parts = [
    style.bold(change.region === undefined ? String(change.revision) : oneLine(`${change.region}:${change.revision}`)),
    style.dim(formatTime(change.time)),
    colour(change.kind.padEnd(7)),
    oneLine(change.environment),
    changeSummary(change, style),
    style.dim(oneLine([change.principal, change.reason].filter((part) => part !== '').join(': '))),
  ];
  return `${parts.filter((part) => part !== '').join('  ')}\n`;
}
