import { isLoopbackHost } from '@env-cli/support';

import type { AgentOptions } from './agent-options.ts';

/** Null unless the agent serves other machines without TLS. */
export function listenerWarning({ listen, certificate }: AgentOptions): string | null {
  if (listen === null || certificate !== null || isLoopbackHost(listen.host)) return null;
  return 'the password and the secrets cross the network as plain text. Unless the network is encrypted, add --listen-cert and --listen-key';
}
