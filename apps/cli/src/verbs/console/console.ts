import { once } from 'node:events';

import type { Client } from '@env-cli/client';
import { ApiListener, CodeLogin, consoleRoute, loginRoute, methodsRoute } from '@env-cli/http-api';

import { refusedError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printData, printMessage } from '../../output/io.ts';
import { withInterruption } from '../../processes/interruption.ts';
import { readContextFile } from '../../settings/context-files.ts';
import { ClientBackend } from './client-backend.ts';

const host = '127.0.0.1';

/** `env-cli console`. It starts no browser, because other users would see the code in the list of processes. */
export async function serveConsole(invocation: Invocation, port: number): Promise<void> {
  await withClient(invocation, async (client) => {
    const { principal } = await client.access.whoAmI();
    await withInterruption(invocation.io, { endsAtSecondSignal: true }, (signal) =>
      serve(invocation, { client, port, principal, signal }),
    );
  });
}

interface Served {
  readonly client: Client;
  readonly port: number;
  /** Null without TLS. */
  readonly principal: string | null;
  readonly signal: AbortSignal;
}

async function serve({ io, settings }: Invocation, { client, port, principal, signal }: Served): Promise<void> {
  const path = settings.namespace === 'default' ? '/ui/' : `/ui/n/${settings.namespace}/`;
  const printLink = async (introduction: string): Promise<void> => {
    await printMessage(io, introduction);
    await printData(io, `http://${host}:${listener.port}${path}#code=${login.code}\n`);
  };
  const login = new CodeLogin(() => void printLink('A browser has used the link. The link for another one:').catch(ignore));
  const listener = new ApiListener({
    routes: [
      methodsRoute(new ClientBackend(client), login),
      loginRoute(login, { tls: settings.tls !== null, endpoint: settings.endpoint, ca: () => caOf(settings) }),
      consoleRoute(),
    ],
    tls: null,
    publicUrl: null,
    trustedProxies: [],
    onFault: (fault) => void printMessage(io, `Internal error (${(fault as Error).name}). Please report it.`).catch(ignore),
  });
  await listener.listen({ host, port }).catch(({ code }: NodeJS.ErrnoException) => {
    throw refusedError(`cannot listen on ${host}:${port} (${code}). Set another --port, or omit it`);
  });
  try {
    await printLink(`Open the console${principal ? ` as ${principal}` : ''}. The link works once, and Ctrl-C ends the access:`);
    if (!signal.aborted) await once(signal, 'abort');
  } finally {
    await listener.close(0);
  }
}

/** Only the certificates, because the file can also contain a key. */
function caOf({ tls }: Invocation['settings']): string {
  const blocks =
    (tls?.caFile === undefined ? (tls?.ca ?? '') : readContextFile(tls.caFile)).match(
      /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g,
    ) ?? [];
  return blocks.map((block) => `${block}\n`).join('');
}

/** The console continues if the reader of its output has ended. */
function ignore(): void {}
