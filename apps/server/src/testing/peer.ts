import { featureLevelMax } from '@env-cli/environments';
import { noLocation } from '@env-cli/replica';

import type { MemberView } from '../member/member.ts';

export type Peer = MemberView['members'][number];

/** Creates a peer as it appears in a member's view: a connected voter of the present version, except for `parts`. */
export function peer(memberId: number, parts: Partial<Peer> = {}): Peer {
  return {
    memberId,
    peerAddress: `127.0.0.1:${memberId}`,
    apiAddress: null,
    voter: true,
    takesPart: true,
    replaces: null,
    connected: true,
    featureLevelMax,
    isJoining: false,
    location: noLocation,
    acknowledgedIndex: null,
    ...parts,
  };
}
