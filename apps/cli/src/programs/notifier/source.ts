import { type Client, EnvCliError, type Reason } from '@env-cli/client';

import { failureOf } from '../../errors/failure.ts';
import type { EventQueue } from './event-queue.ts';
import type { Part } from './health.ts';
import type { Position } from './position.ts';
import { backoffMs, type Runtime } from './runtime.ts';

/** What the sources of events share. */
export interface SourceContext extends Runtime {
  readonly client: Client;
  readonly namespace: string;
  /** An environment, a folder that ends with `/`, or empty for the namespace. */
  readonly scope: string;
  readonly consoleUrl: string | null;
  /** The position at the start of this process. */
  readonly start: Position;
  readonly queue: EventQueue;
}

/** Reads a source once, and queues its events. Returns null, or the reason for which this source has no events here. */
export type Poll = () => Promise<string | null>;

/** These refusals are no failures. They end with a move of the home. */
const absences: Partial<Record<Reason, string>> = {
  NOT_HOME: 'another region is the home of the scope. Run a notifier there for them',
};

/** The audit log records each denial, so a denied call is repeated rarely. */
const deniedPauseMs = 5 * 60_000;

export function isFolder(scope: string): boolean {
  return scope === '' || scope.endsWith('/');
}

/** Whether two scopes have an environment in common. */
export function overlaps(one: string, other: string): boolean {
  return one === other || (isFolder(one) && other.startsWith(one)) || (isFolder(other) && one.startsWith(other));
}

/** The reason for which a source has no events here. Throws all other errors again. */
export function absenceOf(error: unknown): string {
  const absence = error instanceof EnvCliError ? absences[error.reason] : undefined;
  if (absence === undefined) throw error;
  return absence;
}

export function isDenial({ code }: EnvCliError): boolean {
  return code === 'PERMISSION_DENIED' || code === 'UNAUTHENTICATED';
}

export function reportFailure({ health, namespace, now }: SourceContext, part: Part, error: EnvCliError): void {
  health.failed(part, failureOf(error, { namespace }, now()).message, error.reason);
}

/** Reports the error of a call, and waits for the next attempt. Throws all other errors again. */
export async function recover(context: SourceContext, part: Part, error: unknown, failures: number): Promise<void> {
  if (!(error instanceof EnvCliError) || context.signal.aborted) throw error;
  reportFailure(context, part, error);
  await context.pause(isDenial(error) ? deniedPauseMs : backoffMs(failures));
}
