import { durationMs } from '@bufbuild/protobuf/wkt';
import type { Regions, RegionsSetPlacementRequest } from '@env-cli/wire';

import type { Recording, Recordings } from './recording.ts';

/** Length of the description of a change. Failed requests are recorded too, and can have any size. */
const objectLengthMax = 2_048;

type Words = readonly (string | false)[];

/** Records a change in the words of its command. */
function change<Request extends object>(wordsOf: (request: Request) => Words): Recording<Request> {
  return {
    verb: 'operate',
    about: (request) => ({
      ...('namespace' in request && { namespace: String(request.namespace) }),
      object: wordsOf(request).filter(Boolean).join(' ').slice(0, objectLengthMax).toWellFormed(),
    }),
  };
}

function settingsOf({
  home,
  copies,
  copiesToAll,
  stay,
  outside,
  shared,
  merge,
  followAfter,
  force,
  hashedHome,
  copyCount,
  slotCount,
  failover,
}: RegionsSetPlacementRequest): Words {
  return [
    home !== '' && `--home ${home}`,
    hashedHome && '--home hash',
    copyCount !== undefined && `--copies ${copyCount}`,
    slotCount !== undefined && `--slots ${slotCount}`,
    copiesToAll && '--copies all',
    copies !== undefined && `--copies ${copies.names.join(',') || 'none'}`,
    stay !== undefined && (stay.names.length === 0 ? '--no-stay' : `--stay ${stay.names.join(',')}`),
    outside !== '' && `--outside ${outside}`,
    failover !== '' && `--failover ${failover}`,
    shared && '--shared',
    merge !== '' && `--merge ${merge}`,
    ...Object.entries(followAfter).map(([region, delay]) => `--follow-after ${region}=${durationMs(delay) / 1000}s`),
    force && '--force',
  ];
}

export const regionRecordings: Recordings<typeof Regions> = {
  list: null,
  add: change(({ name, addresses, force }) => ['region add', name, ...addresses, force && '--force']),
  remove: change(({ name }) => ['region remove', name]),
  rejoin: change(({ alone }) => ['region rejoin', alone && '--alone']),
  status: null,
  listPlacements: null,
  setPlacement: change((request) => ['placement set', request.prefix, ...settingsOf(request)]),
  removePlacement: change(({ prefix }) => ['placement remove', prefix]),
  movePlacement: change(({ prefix, to, forceReason, acceptIncomplete, lostRegions }) => [
    `placement move ${prefix} --to ${to}`,
    acceptIncomplete && '--accept-incomplete',
    lostRegions.length > 0 && `--lost ${lostRegions.join(',')}`,
    forceReason !== undefined && `--force ${forceReason}`,
  ]),
  catchUp: change(({ prefix }) => ['placement catch-up', prefix]),
  adopt: change(({ prefix }) => ['placement adopt', prefix]),
  listConflicts: null,
  getConflict: null,
  takeConflict: {
    verb: 'write',
    about: ({ namespace, id }) => ({ namespace, environments: [id?.name ?? ''], object: 'conflicts take' }),
  },
  dismissConflicts: {
    verb: 'write',
    about: ({ namespace, ids }) => ({ namespace, environments: ids.map(({ name }) => name), object: 'conflicts dismiss' }),
  },
};
