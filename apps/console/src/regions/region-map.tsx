import type { RegionsStatusResponse } from '@env-cli/wire/messages';
import type { ReactNode } from 'react';

import { counted, formatDuration, formatNumber } from '../base/wording.ts';
import { homesOf, regionHealth } from './region-status.tsx';

/** This region on the left, and a connection from each other one. Positions are percentages, so the labels keep their size. */
export function RegionMap({ status }: { readonly status: RegionsStatusResponse }): ReactNode {
  const others = status.regions.filter(({ name }) => name !== status.region);
  const heightOf = (at: number): number => ((at + 0.5) / others.length) * 100;
  return (
    <figure className="map" aria-label="Connections of this region">
      <div>
        <div className="node accent">
          <strong>{status.region}</strong>
          <span>This region</span>
          <small>{counted(homesOf(status, status.region).length, 'home')}</small>
        </div>
      </div>
      <div>
        <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden>
          {others.map((region, at) => (
            <path
              key={region.name}
              className={regionHealth(region).tone}
              d={`M0 50C30 50 20 ${heightOf(at)} 55 ${heightOf(at)}H100`}
            />
          ))}
        </svg>
        {others.map(
          (region, at) =>
            region.lag && (
              <span key={region.name} className={`tag ${regionHealth(region).tone}`} style={{ top: `${heightOf(at)}%` }}>
                lag {formatDuration(region.lag)}
              </span>
            ),
        )}
      </div>
      <div>
        {others.map((region) => (
          <div key={region.name} className={`node ${regionHealth(region).tone}`}>
            <strong>{region.name}</strong>
            <span>{regionHealth(region).children}</span>
            <small>
              {counted(homesOf(status, region.name).length, 'home')} · suspicion {formatNumber(region.phi)}
            </small>
          </div>
        ))}
      </div>
    </figure>
  );
}
