import type { MemberView } from '../member/member.ts';

/** Voters from words such as `eu/a us/b -ap/c`. A voter with `-` is not connected. */
export function locatedVoters(words: string): MemberView['members'] {
  return words.split(' ').map((word, at) => {
    const [region = '', zone = ''] = word.replace('-', '').split('/');
    return {
      memberId: at + 1,
      peerAddress: `127.0.0.1:${at + 1}`,
      apiAddress: null,
      voter: true,
      takesPart: true,
      replaces: null,
      connected: !word.startsWith('-'),
      featureLevelMax: null,
      isJoining: false,
      location: { region, zone, leaderRank: 0 },
      acknowledgedIndex: null,
    };
  });
}
