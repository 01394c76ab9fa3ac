import type { ResponseHeader } from '@env-cli/wire';

import { numberOf } from '../encoding/numbers.ts';

/** The state that a response was read from. */
export interface Header {
  /** The newest revision of that state. */
  readonly revision: number;
  /** Opaque and URL-safe. A later read with this token, by any client, returns this state or a newer one. */
  readonly token: string;
  /** The member that sent the response. */
  readonly memberId: number;
  /** API address of the leader, if that member knows it; otherwise empty. */
  readonly leaderAddress: string;
  /** Present if the revisions in the result, outside of this header, are those of this home region. */
  readonly home?: string;
}

/** The headers of reads that have exactly the revision of their result. Reads whose results share a message get the header of the newest one. */
export const exactHeaders: WeakSet<Header> = new WeakSet();

export function headerOf(header: ResponseHeader | undefined, home?: string): Header {
  if (home !== undefined) return { ...headerOf(header), home };
  if (header === undefined) return { revision: 0, token: '', memberId: 0, leaderAddress: '' };
  const { revision, token, memberId, leaderAddress } = header;
  return { revision: numberOf(revision), token, memberId: numberOf(memberId), leaderAddress };
}
