import type { RegionsStatusResponse, RegionStatus } from '@env-cli/wire/messages';
import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';

import { api } from '../api/clients.ts';
import { useMissingRight } from '../api/identity.ts';
import { pollMs } from '../api/queries.ts';
import { capitalized } from '../base/wording.ts';
import { Allowed, Loaded } from '../controls/states.tsx';
import type { Health } from '../mirrors/mirror-state.ts';

/** Empty outside of a federation, and undefined while it is unknown. */
export function useOwnRegion(): string | undefined {
  return useQuery({ queryKey: ['region'], queryFn: async () => (await api.regions.list({})).region }).data;
}

export function WithRegions({ children }: { readonly children: (status: RegionsStatusResponse) => ReactNode }): ReactNode {
  const missing = useMissingRight()('inspect');
  const query = useQuery({
    queryKey: ['regions'],
    queryFn: () => api.regions.status({}),
    refetchInterval: pollMs,
    enabled: missing === null,
  });
  return (
    <Allowed missing={missing}>
      <Loaded query={query}>{children}</Loaded>
    </Allowed>
  );
}

export function regionHealth({ health, reached }: RegionStatus): Health {
  if (health === '' || health === 'healthy')
    return reached ? { tone: 'good', children: 'Healthy' } : { tone: 'warn', children: 'No response' };
  return { tone: health === 'connection-broken' ? 'warn' : 'bad', children: capitalized(health.replace('-', ' ')) };
}

/** The prefixes for which a region accepts writes. */
export function homesOf({ placements }: RegionsStatusResponse, region: string): string[] {
  return placements.flatMap(({ placement, copies }) => {
    const { prefix, home, merge, spread } = placement!;
    if (spread?.hashedHome) return copies.some((copy) => copy.region === region && copy.slots?.homes) ? prefix : [];
    return home === region || (merge !== '' && placement!.copies.includes(region)) ? prefix : [];
  });
}
