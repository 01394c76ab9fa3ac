import { type CloudsCostsResponse, type Mirror, type MirrorSite, siteOf, type StoreCost } from '@env-cli/wire/messages';
import { type ReactNode, useState } from 'react';
import { Link } from 'wouter';

import { useMissingRight } from '../api/identity.ts';
import { pollMs } from '../api/queries.ts';
import { counted, formatNumber } from '../base/wording.ts';
import { Filter } from '../controls/fields.tsx';
import { Facts, Light } from '../controls/labels.tsx';
import { Page, Table } from '../controls/page.tsx';
import { Allowed, Failure, Loaded } from '../controls/states.tsx';
import { AdoptButton } from './adopt-button.tsx';
import { Advice, Cost, formatUsd, Imitations, stateOfCost, unknown, useCosts } from './costs.tsx';
import { NoMirrors } from './deliveries.tsx';
import { MirrorButtons } from './mirror-buttons.tsx';
import { NewMirrorButton } from './mirror-dialog.tsx';
import { useKinds } from './mirror-kinds.tsx';
import { LastDrift, problemsOf } from './mirror-problems.tsx';
import { type CheckedMirror, useChecked, useMirrors } from './mirror-queries.ts';
import { providerOf, selectionOf, valuesOf } from './mirror-state.ts';

/** With more mirrors, the page has a filter. */
const unfilteredMax = 8;

type Row = CheckedMirror & MirrorSite & { readonly cost: StoreCost | undefined };

export function MirrorsPage(): ReactNode {
  const query = useMirrors(pollMs);
  return (
    <Page
      title="Mirrors"
      actions={
        <>
          <AdoptButton />
          <NewMirrorButton />
        </>
      }
    >
      <Allowed missing={useMissingRight()('read')}>
        <Loaded query={query}>{(mirrors) => (mirrors.length === 0 ? <NoMirrors /> : <Overview mirrors={mirrors} />)}</Loaded>
      </Allowed>
    </Page>
  );
}

/** Mirrors that need attention come first. A pending delivery moves no row. */
const rankOf = ({ health }: Row): number => ['warn', 'bad'].indexOf(health.tone);

function Overview({ mirrors }: { readonly mirrors: readonly Mirror[] }): ReactNode {
  const [filter, setFilter] = useState('');
  const { data, error, refetch } = useCosts();
  const [kinds, missingRight] = [useKinds(), useMissingRight()('mirror')];
  const costs = error === null ? data : undefined;
  const rows = useChecked(mirrors)
    .map((checked): Row => {
      const { mirror } = checked;
      const cost = costs?.stores.find((store) => store.mirror === mirror.name);
      return { ...checked, ...siteOf(providerOf(mirror), valuesOf(mirror.target), kinds), cost };
    })
    .toSorted((one, other) => rankOf(other) - rankOf(one));
  const words = mirrors.length > unfilteredMax ? filter.toLowerCase().split(' ') : [];
  const shown = rows.filter(({ mirror, vendor, service, account, region, health }) => {
    const text = [mirror.name, mirror.prefix, vendor, service, account, region, health.children].join(' ').toLowerCase();
    return words.every((word) => text.includes(word));
  });
  return (
    <>
      <Totals rows={rows} costs={costs} missingRight={missingRight} />
      <Imitations />
      <div className="section mirrors">
        <Failure error={error} retry={refetch} />
        {mirrors.length > unfilteredMax && <Filter label="Filter mirrors" value={filter} onChange={setFilter} />}
        {shown.length === 0 ? (
          <p className="muted">No mirror matches.</p>
        ) : (
          <Table
            label="Mirrors"
            rows={shown}
            keyOf={({ mirror }) => mirror.name}
            columns={columns}
            notesOf={({ mirror, status, cost }) => problemsOf(mirror, status, cost)}
          />
        )}
      </div>
      <Advice stores={shown.flatMap(({ cost }) => cost ?? [])} />
    </>
  );
}

const columns: Readonly<Record<string, (row: Row) => ReactNode>> = {
  Mirror: ({ mirror }) => (
    <p>
      <Link className="name" href={`/mirrors/${mirror.name}`}>
        {mirror.name}
      </Link>{' '}
      <small>{selectionOf(mirror)}</small>
    </p>
  ),
  Vendor: ({ vendor, service }) => (
    <span>
      {vendor} <small>{service}</small>
    </span>
  ),
  Account: ({ account }) =>
    account === null ? (
      <span className="muted">Hidden</span>
    ) : (
      <p>
        <code>{account}</code>
      </p>
    ),
  Region: ({ region }) => (region === null ? '–' : <code>{region}</code>),
  Objects: ({ cost }) =>
    cost?.objectCount === undefined ? (cost?.usd === undefined ? unknown : '–') : formatNumber(cost.objectCount),
  State: ({ health }) => <Light {...health} />,
  'Last drift': ({ status }) => <LastDrift status={status} />,
  'Monthly cost': ({ mirror, cost }) => (
    <Link className="link" href={`/mirrors/${mirror.name}?tab=cost`}>
      <Cost mirror={mirror} cost={cost} />
    </Link>
  ),
  Actions: ({ mirror, status }) => <MirrorButtons mirror={mirror} status={status} look="menu" />,
};

interface TotalsProps {
  readonly rows: readonly Row[];
  readonly costs: CloudsCostsResponse | undefined;
  readonly missingRight: string | null;
}

function Totals({ rows, costs, missingRight }: TotalsProps): ReactNode {
  const sum = (of: (cost: StoreCost) => number): number => rows.reduce((all, { cost }) => all + (cost ? of(cost) : 0), 0);
  const troubled = rows.filter((row) => rankOf(row) >= 0);
  const deliveredCount = rows.filter(({ health }) => health.tone === 'good').length;
  const unknownCount = rows.filter(({ cost }) => cost?.usd === undefined).length;
  const uncountedCount = rows.filter(({ cost }) => (cost?.objectCount ?? cost?.usd) === undefined).length;
  const isProvisional = rows.some(({ mirror, cost }) => stateOfCost(mirror, cost) === 'provisional');
  const totalUsd = costs?.totalUsd ?? 0;
  // The pieces of advice for one mirror overlap, so only its best one counts.
  const savingUsd = sum(({ advice }) => advice[0]?.savingUsd ?? 0);
  return (
    <div className="totals">
      <Facts
        look="figures"
        facts={{
          State: (
            <>
              <Light tone={troubled[0]?.health.tone ?? (deliveredCount === rows.length ? 'good' : 'neutral')}>
                {deliveredCount} of {rows.length} delivered
              </Light>
              <small>
                {troubled.length > 0
                  ? `${counted(troubled.length, 'mirror needs', 'mirrors need')} attention`
                  : deliveredCount === rows.length && 'no pending deliveries'}
              </small>
            </>
          ),
          Objects: (
            <>
              {uncountedCount === rows.length
                ? unknown
                : `${uncountedCount > 0 ? 'At least ' : ''}${formatNumber(sum(({ objectCount }) => Number(objectCount ?? 0)))}`}
              <small>{[...new Set(rows.map(({ vendor }) => vendor))].toSorted().join(', ')}</small>
            </>
          ),
          'Total monthly cost': (
            <>
              {unknownCount > 0 ? totalUsd > 0 && 'At least ' : isProvisional && 'About '}
              {formatUsd(unknownCount > 0 && totalUsd === 0 ? undefined : totalUsd)}
              <small>
                {(missingRight && 'Costs need the “mirror” right.') ??
                  (costs &&
                    (unknownCount > 0
                      ? `Incomplete: ${counted(unknownCount, 'cost is', 'costs are')} unknown`
                      : isProvisional
                        ? 'until the leader has listed all stores'
                        : 'by list prices, without taxes'))}
              </small>
            </>
          ),
          'Possible saving': costs && (
            <>
              {isProvisional && savingUsd > 0 && 'At least '}
              {savingUsd > 0 ? formatUsd(savingUsd) : isProvisional || unknownCount === rows.length ? unknown : 'None found'}
              <small>{isProvisional ? 'more advice can follow' : 'with the best advice for each mirror'}</small>
            </>
          ),
        }}
      />
    </div>
  );
}
