import type { RegionsStatusResponse } from '@env-cli/wire/messages';
import { Globe } from 'lucide-react';
import type { ReactNode } from 'react';

import { capitalized, formatDuration, formatNumber } from '../base/wording.ts';
import { Facts, Light, Tag } from '../controls/labels.tsx';
import { Callout } from '../controls/states.tsx';
import { homesOf, regionHealth } from './region-status.tsx';

/** From this suspicion on, a region counts as lost. */
const lostPhi = 8;
const homesShownMax = 6;

export function RegionCards({ status }: { readonly status: RegionsStatusResponse }): ReactNode {
  return (
    <>
      <div className="cards">
        {status.regions.map((region) => {
          const { name, lag, silence, phi } = region;
          const [homes, isOwn] = [homesOf(status, name), name === status.region];
          return (
            <article key={name} className="card stack tight" aria-label={name}>
              <div className="line">
                <Globe />
                <h3 className="grow">
                  {name} {isOwn && <Tag>this region</Tag>}
                </h3>
                <Light {...regionHealth(region)} />
              </div>
              <Facts
                facts={{
                  'Home of':
                    homes.length === 0 ? (
                      '–'
                    ) : (
                      <span className="tags">
                        {homes.slice(0, homesShownMax).map((prefix, at) => (
                          <Tag key={at} tone="accent">
                            {prefix}
                          </Tag>
                        ))}
                        {homes.length > homesShownMax && `+${homes.length - homesShownMax}`}
                      </span>
                    ),
                  Revision: region.reached ? formatNumber(region.revision) : '–',
                  Lag: lag ? formatDuration(lag) : '–',
                  'Last heard': silence ? `${formatDuration(silence)} ago` : '–',
                  Suspicion: isOwn ? (
                    '–'
                  ) : (
                    <>
                      {formatNumber(phi)} <small>(lost from {lostPhi} on)</small>
                    </>
                  ),
                }}
              />
            </article>
          );
        })}
      </div>
      {status.alarms.map(({ kind, region, problem, next }, at) => (
        <Callout key={at} tone="warn">
          <p>
            <strong>{capitalized(kind.replaceAll('-', ' '))}:</strong> {problem} <Tag tone="warn">{region}</Tag>
          </p>
          <p>{capitalized(next)}</p>
        </Callout>
      ))}
    </>
  );
}
