import { isLoopbackHost } from '@env-cli/support';

import type { AgentOptions } from './agent-options.ts';

/** Says who else can read the secrets that the agent serves. Null if it does not listen, or if its listener is protected. */
export function listenerWarning({ listen, password, certificate, files }: AgentOptions): string | null {
  if (listen === null) return null;
  if (password === null) {
    const remedy = files.length === 0 ? '--password-file' : '--password-file, or --no-listen if you need only the files';
    return `every local process that reaches this port can read the secrets. On a shared machine, add ${remedy}`;
  }
  if (certificate !== null || isLoopbackHost(listen.host)) return null;
  return 'the password and the secrets cross the network as plain text. Unless the network is encrypted, add --listen-cert and --listen-key';
}
