import type { CallOptions } from '@connectrpc/connect';
import { Consistency, homeOfferedBy } from '@env-cli/wire/messages';

import { lastIdentity } from './identity.ts';
import { isTemporary, problemOf } from './problem.ts';

interface Options {
  readonly consistency: Consistency;
  readonly home?: string;
}

export interface ReadSource {
  /** The other region whose revisions the response has, or empty. */
  readonly home: string;
  /** Whether the response can be out of date, because the leader or the home region did not respond. */
  readonly isEventual: boolean;
}

const strongTimeoutMs = 4000;

/** Reads strongly if that is possible, and through the home if this region has no copy. */
export async function read<Response>(
  call: (options: Options, callOptions: CallOptions) => Promise<Response>,
  home = '',
): Promise<Response & ReadSource> {
  const attempt = async (isEventual: boolean): Promise<Response & ReadSource> => {
    const options = { consistency: isEventual ? Consistency.EVENTUAL : Consistency.STRONG, ...(home === '' ? {} : { home }) };
    return { ...(await call(options, isEventual ? {} : { timeoutMs: strongTimeoutMs })), home, isEventual };
  };
  const lacksLeader = lastIdentity()?.hasLeader === false;
  try {
    return await attempt(lacksLeader);
  } catch (error) {
    const { reason, metadata } = problemOf(error);
    const offered = homeOfferedBy(reason, metadata);
    if (offered && home === '') return await read(call, offered);
    if (isTemporary(error) && !lacksLeader) return await attempt(true);
    throw error;
  }
}
