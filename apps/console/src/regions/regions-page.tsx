import type { PlacementStatus, RegionsStatusResponse } from '@env-cli/wire/messages';
import { Globe, MapPin } from 'lucide-react';
import type { ReactNode } from 'react';
import { Link } from 'wouter';

import { useMissingRight } from '../api/identity.ts';
import { commandOf, namespace, routeOf } from '../base/place.ts';
import { counted, formatDuration, formatNumber } from '../base/wording.ts';
import { Command } from '../controls/command.tsx';
import { Tag, type Tone } from '../controls/labels.tsx';
import { Page, Section, Table } from '../controls/page.tsx';
import { Allowed, Empty } from '../controls/states.tsx';
import { Conflicts } from './conflicts.tsx';
import { RegionCards } from './region-cards.tsx';
import { RegionMap } from './region-map.tsx';
import { useOwnRegion, WithRegions } from './region-status.tsx';

const tones: Readonly<Record<string, Tone>> = {
  home: 'accent',
  shared: 'accent',
  copy: 'good',
  none: 'neutral',
  'names-exist': 'bad',
  overlap: 'bad',
  ready: 'good',
  ended: 'bad',
};

export function RegionsPage(): ReactNode {
  const noRead = useMissingRight()('read');
  if (useOwnRegion() === '') {
    return (
      <Page title="Regions">
        <Empty
          icon={Globe}
          title="This cluster is not part of a federation"
          detail="A federation copies environments between clusters in several regions."
          command="env-cli region add --help"
        />
      </Page>
    );
  }
  return (
    <Page
      title="Regions"
      tabs={{
        Overview: (
          <WithRegions>
            {(status) => (
              <Section title={counted(status.regions.length, 'region')}>
                <RegionMap status={status} />
                <RegionCards status={status} />
              </Section>
            )}
          </WithRegions>
        ),
        Placements: <WithRegions>{(status) => <Placements status={status} />}</WithRegions>,
        Conflicts: (
          <Allowed missing={noRead}>
            <Conflicts />
          </Allowed>
        ),
      }}
    />
  );
}

function Placements({ status }: { readonly status: RegionsStatusResponse }): ReactNode {
  const rows = status.placements.filter(({ placement }) => placement!.namespace === namespace);
  if (rows.length === 0) {
    return (
      <Empty
        icon={MapPin}
        title="No placements in this namespace"
        detail="A placement gives a folder a home region and copies."
        command={commandOf('placement', 'set', 'payments/', '--home', status.region, '--copies', 'all')}
      />
    );
  }
  return (
    <>
      <Table<PlacementStatus>
        label="Placements"
        rows={rows}
        columns={{
          Folder: ({ placement }) => (
            <Link className="name" href={routeOf(placement!.prefix)}>
              {placement!.prefix}
            </Link>
          ),
          Writes: ({ placement }) =>
            placement!.merge
              ? `Shared, merged by ${placement!.merge}`
              : placement!.spread?.hashedHome
                ? 'Homes by hash'
                : `At ${placement!.home}`,
          Failover: (row) => <Failover row={row} />,
          'Stays in': ({ placement }) => placement!.stay.join(', ') || <span className="muted">no limit</span>,
          ...Object.fromEntries(
            status.regions.map(({ name }) => [name, (row: PlacementStatus) => <Copy row={row} region={name} />]),
          ),
        }}
      />
      <Section title="Change or move a placement">
        <div className="cards">
          <Command>env-cli placement set --help</Command>
          <Command>env-cli placement move --help</Command>
        </div>
      </Section>
    </>
  );
}

function Failover({ row: { placement, failover } }: { readonly row: PlacementStatus }): ReactNode {
  if (placement!.merge) return <span className="muted">not needed</span>;
  if (failover === undefined) return <span className="muted">manual</span>;
  return (
    <>
      <Tag tone={tones[failover.state] ?? 'warn'}>automatic, {failover.state}</Tag>
      {failover.problem && <small>{failover.problem}</small>}
    </>
  );
}

function Copy({ row: { placement, copies }, region }: { readonly row: PlacementStatus; readonly region: string }): ReactNode {
  const copy = copies.find((each) => each.region === region);
  if (copy === undefined) return null;
  const delay = Object.hasOwn(placement!.followAfter, region) && placement!.followAfter[region];
  return (
    <>
      <Tag tone={tones[copy.state] ?? 'warn'}>{copy.state}</Tag>
      {copy.problem && <Tag tone="bad">{copy.problem}</Tag>}
      {copy.pending && <Tag tone="warn">{copy.pending} pending</Tag>}
      {copy.hasConflicts && <Tag tone="warn">conflicts</Tag>}
      {copy.state === 'filling' && <small>{formatNumber(copy.takenCount)} taken</small>}
      {copy.slots && (
        <small>
          {counted(copy.slots.held, 'slot')}, home of {copy.slots.homes}
        </small>
      )}
      {delay && <small>delayed by {formatDuration(delay)}</small>}
    </>
  );
}
