import { checkOf } from '../arguments/shape.ts';
import { type History, isReplaced } from './history.ts';

/** Replaces the id if no single cluster orders the states. Earlier versions also wrote it if the client could not read the id. */
export const unknownClusterId = 'unknown';

/** Where values came from. A later process continues there, and does not go back. It contains no value. */
export interface Origin extends History {
  readonly revision: number;
  /** The addresses of the client. An origin applies only to a client with one of them. */
  readonly addresses: readonly string[];
  /** What a router has seen. */
  readonly seen?: string | undefined;
}

const checkOrigin = checkOf({
  properties: { clusterId: 'string', epoch: 'count', revision: 'count', addresses: { items: 'string' }, 'seen?': 'string' },
});

/** The latest of the origins that apply to a client with these addresses. Other strings are ignored. */
export function latestOrigin(texts: readonly string[], addresses: readonly string[]): Origin | null {
  const origins = texts.flatMap((text) => parseOrigin(text, addresses) ?? []);
  return origins.find((origin) => !origins.some((other) => isLater(other, origin))) ?? null;
}

function parseOrigin(text: string, addresses: readonly string[]): Origin | null {
  try {
    const origin = JSON.parse(text) as Origin;
    return checkOrigin(origin) === null && origin.addresses.some((address) => addresses.includes(address)) ? origin : null;
  } catch {
    return null;
  }
}

/** Whether `a` is certainly a later state than `b`. */
export function isLater(a: Origin, b: Origin): boolean {
  // Without the epoch, a higher revision can be one from before a restore.
  if (a.clusterId !== b.clusterId || a.clusterId === unknownClusterId) return false;
  return isReplaced(b, a) || (a.epoch === b.epoch && a.revision > b.revision);
}
