import { leaderRankLast } from '@env-cli/replica';
import { expect, test } from '@jest/globals';

import { readOptions } from '../../../base/options/read.ts';
import { ownLocation } from './own-location.ts';

const locationOf = (...args: string[]) => ownLocation(readOptions({ args, env: {}, readFile: () => '' }).values);

test.each([
  ['eu', 'a', 0],
  ['eu', 'b', 1],
  ['us', 'a', 2],
  ['ap', 'a', leaderRankLast],
  ['', '', leaderRankLast],
])(
  'with the preference eu/a,eu,us, a member in the region "%s" and the zone "%s" has the rank %d',
  (region, zone, leaderRank) => {
    const flags = ['--leader-preference=eu/a,eu,us', `--location-region=${region}`, `--location-zone=${zone}`];
    expect(locationOf(...flags)).toEqual({ region, zone, leaderRank });
  },
);

test.each(['--location-region=eu/a', '--location-zone=a b', '--leader-preference=eu/', '--leader-preference=eu/a/1'])(
  'a member refuses %s',
  (flag) => {
    expect(() => locationOf(flag)).toThrow(flag.split('=')[0]);
  },
);
