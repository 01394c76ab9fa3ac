import { showsAllMirrors } from '@env-cli/editing';
import type { PreviewResponse, Use } from '@env-cli/wire/messages';
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { CloudUpload } from 'lucide-react';
import type { ReactNode } from 'react';
import { Link } from 'wouter';

import { api } from '../api/clients.ts';
import type { Shown } from '../api/environments.ts';
import { pollMs } from '../api/queries.ts';
import { read } from '../api/read.ts';
import { namespace } from '../base/place.ts';
import { counted } from '../base/wording.ts';
import { Light } from '../controls/labels.tsx';
import { useMirrors } from './mirror-queries.ts';
import { type Health, mirrorHealth } from './mirror-state.ts';

/** The dependents of each source that are read. */
const pageSize = 1_000;

interface Dependents {
  readonly uses: readonly Use[];
  /** False if there are further dependents, or hidden ones. */
  readonly isComplete: boolean;
}

/** A result is neither kept nor shared between both purposes, because a state from before a write would look delivered. */
function useDependents(purpose: 'review' | 'receipt', sources: readonly Shown[]): UseQueryResult<Dependents> {
  return useQuery({
    queryKey: ['mirrors', 'of dependents', purpose, sources.map(({ name, modifyRevision }) => `${name} ${modifyRevision}`)],
    queryFn: async () => {
      const pages = await Promise.all(
        sources.map(({ name, home }) =>
          read((options, call) => api.environments.uses({ namespace, name, pageSize, options }, call), home),
        ),
      );
      const byName = new Map(pages.flatMap((page) => page.uses).map((use) => [use.environment, use]));
      for (const { name } of sources) byName.delete(name);
      const uses = [...byName.values()];
      return { uses, isComplete: showsAllMirrors(pages, uses) };
    },
    refetchInterval: purpose === 'receipt' && pollMs,
    gcTime: 0,
  });
}

const mirrorNames = (uses: readonly Use[]): string[] =>
  [...new Set(uses.flatMap(({ mirrors }) => mirrors.map(({ mirror }) => mirror)))].toSorted();

/** The names of the mirrors of the dependents that a write would change. */
export function useMirrorsOfDependents(sources: readonly Shown[], preview: PreviewResponse | undefined): string[] {
  const { data } = useDependents('review', preview?.dependents ? sources : []);
  const changed = new Set(preview?.changes.map(({ environment }) => environment));
  return mirrorNames(data?.uses.filter(({ environment }) => preview?.dependents?.pending || changed.has(environment)) ?? []);
}

/** One line for each mirror that has dependents of the sources. */
export function DependentDeliveries({ sources }: { readonly sources: readonly Shown[] }): ReactNode {
  const { data, isError } = useDependents('receipt', sources);
  const { data: known = [] } = useMirrors(pollMs);
  if (isError) return <small>The mirrors of the dependents could not be checked.</small>;
  if (data === undefined) return <small>Checking the mirrors of the dependents…</small>;
  const whyBehind = (name: string): Health => {
    const [health] = known.filter((mirror) => mirror.name === name).map(mirrorHealth);
    return health?.tone === 'bad' || health?.tone === 'warn' ? health : { tone: 'accent', children: 'Delivering' };
  };
  return (
    <>
      {mirrorNames(data.uses).map((name) => {
        const deliveries = data.uses.flatMap(({ mirrors }) => mirrors.filter(({ mirror }) => mirror === name));
        return (
          <p key={name} className="line note">
            <CloudUpload />
            <Link className="grow" href={`/mirrors/${name}`}>
              {name} · {counted(deliveries.length, 'dependent')}
            </Link>
            {deliveries.every(({ delivered }) => delivered) ? (
              <Light tone="good">Delivered</Light>
            ) : (
              <Light {...whyBehind(name)} />
            )}
          </p>
        );
      })}
      {!data.isComplete && <small>The mirrors of some dependents were not checked.</small>}
    </>
  );
}
