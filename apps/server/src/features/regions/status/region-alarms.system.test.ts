import { expect, test } from '@jest/globals';
import { type HoldingReport, RegionError } from '@env-cli/federation';
import type { Federation, KnownPlacement, PlacementSettings, Region, Tenure } from '@env-cli/regions';

import type { RegionView } from './federation-view.ts';
import { alarmsOf } from './region-alarms.ts';

/** How a case differs from a healthy placement with the home `eu` and a copy in `us`. `eu` looks at `us`. */
interface Situation {
  readonly federation?: Partial<Federation>;
  readonly settings?: Partial<PlacementSettings>;
  readonly tenure?: Partial<Tenure>;
  readonly report?: Partial<HoldingReport>;
  readonly view?: Partial<RegionView>;
}

function kindsIn(given: Situation): string {
  const regions = ['eu', 'us'].map((name, at): Region => ({
    name,
    number: at + 1,
    jurisdictions: [name],
    version: 0,
    isRemoved: false,
    addresses: [],
    clusterId: '',
    clusterEpoch: 1,
  }));
  const placement: KnownPlacement = {
    id: 7,
    namespace: 'default',
    prefix: 'pay/',
    movedVersion: 0,
    held: null,
    settings: {
      stamp: 2,
      copies: ['eu', 'us'],
      copiesToAll: false,
      stay: [],
      outside: 'refuse',
      delays: [],
      releasedMs: 0,
      isRemoved: false,
      merge: null,
      ...given.settings,
    },
    tenure: {
      epoch: 1,
      home: 1,
      homeName: 'eu',
      start: { revision: 0, timeMs: 0 },
      lineage: [],
      previous: null,
      ...given.tenure,
    } as Tenure,
  };
  const federation: Federation = {
    version: 1,
    id: '',
    name: 'eu',
    number: 1,
    formerNumbers: [],
    restoredRevision: null,
    regions,
    placements: [placement],
    holdings: new Map([[7, { kind: 'home', epoch: 1, lineage: [] }]]),
    ...given.federation,
  };
  const report: HoldingReport = {
    id: 7,
    stamp: 2,
    epoch: 1,
    state: 'copy',
    point: null,
    problem: null,
    fill: null,
    hasConflicts: false,
    hasSharedConflicts: false,
    former: null,
    ...given.report,
  };
  const state = { number: 2, revision: 0, featureLevel: 4, directory: federation, reports: [report] };
  const us = {
    region: regions[1]!,
    state,
    reports: new Map([[7, report]]),
    error: null,
    silentMs: 0,
    feed: null,
    health: null,
    ...given.view,
  };
  return alarmsOf({ federation, regions: [us] }, [placement])
    .map(({ kind }) => kind)
    .join();
}

const stays = { copies: ['eu'], stay: ['eu'] };
const deleted = (isErased: boolean) => ({ state: 'none', former: { fromMs: 1, untilMs: 2, isErased } }) as const;
const fails = (code: RegionError['code']) => ({ state: null, reports: new Map(), error: new RegionError(code, '') });

test.each<readonly [string, string, Situation]>([
  ['a healthy copy', '', {}],
  ['a silence of 10 s', 'region-silent', { view: { silentMs: 10_000 } }],
  [
    'a silent region that others hear',
    'connection-broken',
    { view: { silentMs: 10_000, health: { state: 'connection-broken', phi: 0, clockOffsetMs: 0 } } },
  ],
  ['a clock that is 6 s behind', 'clock-skew', { view: { health: { state: 'healthy', phi: 0, clockOffsetMs: -6_000 } } }],
  ['a move that has not ended', 'no-home', { tenure: { start: null } }],
  ['a home with an earlier number', 'no-home', { tenure: { home: 9 } }],
  ['a home in the wrong jurisdiction', 'home-outside', { settings: { stay: ['us'] } }],
  ['a second placement with the names', 'overlap', { report: { state: 'overlap' } }],
  ['a full copy', 'copy-stopped', { report: { problem: 'no-space' } }],
  ['a restore of this region', 'restored', { federation: { restoredRevision: 5 } }],
  ['a restore of another region', 'restored', { view: fails('not-ready') }],
  ['a conflict of a removed placement', 'conflicts', { settings: { isRemoved: true }, report: { hasConflicts: true } }],
  ['a copy outside of the jurisdiction', 'recall-pending', { settings: stays }],
  ['history outside of the jurisdiction', 'recall-pending', { settings: stays, report: deleted(false) }],
  ['history inside of the jurisdiction', '', { settings: { copies: ['eu'] }, report: deleted(false) }],
  ['an erased copy', '', { settings: stays, report: deleted(true) }],
  ['a silent region that can have had a copy', 'region-silent,recall-pending', { settings: stays, view: fails('unreached') }],
  ['a silent region that never had a copy', 'region-silent', { settings: { ...stays, stamp: 0 }, view: fails('unreached') }],
])('%s raises the alarms [%s]', (_situation, kinds, given) => {
  expect(kindsIn(given)).toBe(kinds);
});
