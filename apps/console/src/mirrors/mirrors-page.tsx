import { DeliveryState, type Mirror } from '@env-cli/wire/messages';
import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { Link } from 'wouter';

import { api } from '../api/clients.ts';
import { useMissingRight } from '../api/identity.ts';
import { pollMs, slowPollMs } from '../api/queries.ts';
import { namespace } from '../base/place.ts';
import { Light, Tag } from '../controls/labels.tsx';
import { Page } from '../controls/page.tsx';
import { Allowed, Callout, Loaded } from '../controls/states.tsx';
import { NoMirrors } from './deliveries.tsx';
import { MirrorButtons } from './mirror-buttons.tsx';
import { NewMirrorButton } from './mirror-dialog.tsx';
import { useMirrors } from './mirror-queries.ts';
import { byUrgency, checkedHealth, deliveryHealth, failedStates, mirrorHealth, providerOf, selectionOf } from './mirror-state.ts';
import { withLabels } from './target-fields.tsx';

export const dollars = new Intl.NumberFormat('en', { style: 'currency', currency: 'USD' });
const problemsShownMax = 2;

export function MirrorsPage(): ReactNode {
  const query = useMirrors(pollMs);
  return (
    <Page title="Mirrors" actions={<NewMirrorButton />}>
      <Allowed missing={useMissingRight()('read')}>
        <Loaded query={query}>
          {(mirrors) =>
            mirrors.length === 0 ? (
              <NoMirrors />
            ) : (
              <div className="section">
                {mirrors
                  .toSorted((one, other) => byUrgency(mirrorHealth(one), mirrorHealth(other)))
                  .map((mirror) => (
                    <MirrorCard key={mirror.name} mirror={mirror} />
                  ))}
              </div>
            )
          }
        </Loaded>
      </Allowed>
    </Page>
  );
}

export function MirrorCard({ mirror }: { readonly mirror: Mirror }): ReactNode {
  const { name } = mirror;
  // The filter scans deliveries, so it runs less often than the list, and when the number of failures changes.
  const { data } = useQuery({
    queryKey: ['mirrors', name, 'problems', String(mirror.failedCount)],
    queryFn: () =>
      api.mirrors.status({
        namespace,
        name,
        pageSize: problemsShownMax,
        deadLetters: true,
        states: [...failedStates, DeliveryState.UNSYNCED],
      }),
    refetchInterval: slowPollMs,
  });
  const problems = data?.environments ?? [];
  const [health] = [checkedHealth(mirror, data), ...problems.map((each) => deliveryHealth(each, mirror))].toSorted(byUrgency);
  return (
    <article className="card stack tight" aria-label={name}>
      <div className="line">
        <div className="grow">
          <p className="line">
            <Link className="title" href={`/mirrors/${name}`}>
              {name}
            </Link>
            <Tag>{providerOf(mirror)}</Tag>
            <Light {...health!} />
          </p>
          <p className="muted">
            {selectionOf(mirror)}
            {data?.monthlyCostUsd ? ` · about ${dollars.format(data.monthlyCostUsd)} a month` : ''}
          </p>
        </div>
        <div className="line">
          <MirrorButtons mirror={mirror} look="small" />
        </div>
      </div>
      {mirror.missingRight && (
        <Callout tone="bad">
          The owner {mirror.owner} lacks a right: {mirror.missingRight}
        </Callout>
      )}
      {problems.map(({ environment, state, error }) => (
        <Callout key={environment} tone={state === DeliveryState.UNSYNCED ? 'warn' : 'bad'}>
          <code className="name">{environment}</code>
          <p>{withLabels(error)}</p>
        </Callout>
      ))}
    </article>
  );
}
