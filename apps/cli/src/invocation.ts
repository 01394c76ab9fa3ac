import { connect, type Client, type Credentials, type ReadOptions, type View } from '@env-cli/client';

import type { Attempt } from './errors/failure.ts';
import type { Io } from './output/io.ts';
import { noteIgnoredToken, readyCredentialsOf } from './settings/credentials.ts';
import { requireContextFiles, type Settings } from './settings/settings.ts';
import type { Style } from './output/style.ts';
import { untilAborted } from './until-aborted.ts';

/** One call of the program. Every verb receives it. */
export interface Invocation {
  readonly io: Io;
  readonly settings: Settings;
  /** For standard output. */
  readonly style: Style;
  /** The output format. */
  readonly output: string;
  /** The current request, for error messages. Each verb sets it before it sends the request. */
  attempt: Attempt;
}

export interface ConnectionOptions {
  /** Null: only a certificate identifies the caller. Defaults to the credentials of the settings. */
  readonly credentials?: Credentials | null;
  /** Ends the wait for a connection. `withClient` then rejects with the reason of the signal. */
  readonly signal?: AbortSignal;
}

/** Returns a client that connects with its first call. The caller closes it. */
export async function lazyClient(
  settings: Settings,
  credentials: Credentials | null,
  { followLeader = true } = {},
): Promise<Client> {
  const { endpoint, namespace, timeoutMs, connectTimeoutMs, consistency, tls } = settings;
  const options = {
    namespace,
    timeoutMs,
    connectTimeoutMs,
    consistency,
    ...(tls === null ? {} : { tls }),
    ...(credentials === null ? {} : { credentials }),
  };
  return await connect(endpoint, { ...options, followLeader, lazy: true });
}

/** Runs `work` with a client, and closes the client afterwards. */
export async function withClient<T>(
  { io, settings }: Invocation,
  work: (client: Client) => Promise<T>,
  { credentials, signal }: ConnectionOptions = {},
): Promise<T> {
  const wait = <R>(step: Promise<R>): Promise<R> => (signal === undefined ? step : untilAborted(step, signal));
  requireContextFiles(settings);
  if (credentials === undefined) await noteIgnoredToken(io, settings);
  const client = await lazyClient(
    settings,
    credentials === undefined ? await wait(readyCredentialsOf(io, settings)) : credentials,
  );
  try {
    await wait(client.ready());
    return await work(client);
  } finally {
    await client.close();
  }
}

/** The options of a read. `view` is `full` if the verb needs secret values that it does not show. */
export function readOptions({ settings }: Invocation, view: View = settings.reveal ? 'full' : 'masked'): ReadOptions {
  const { token, revision } = settings;
  return { view, revision, ...(token === undefined ? {} : { token }) };
}
