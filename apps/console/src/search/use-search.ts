import type { Environment, Variable } from '@env-cli/wire/messages';
import { useEffect, useState } from 'react';

import { listNames } from '../api/environments.ts';
import { useMissingRight } from '../api/identity.ts';
import { usePages } from '../api/queries.ts';
import { folderOf } from '../base/place.ts';

export interface Wanted {
  /** A part of a name, in either case. Empty for all environments. */
  readonly text: string;
  readonly prefix: string;
  readonly selector: string;
}

/** A run of a search ends with this many further matches, or after this many calls. A member limits the work of each call. */
export interface RunLimits {
  readonly matchesMax: number;
  readonly callsMax: number;
}

export interface Match {
  readonly environment: Environment;
  /** Absent if the name of the environment matches. */
  readonly variable?: Variable;
}

export interface Search {
  readonly matches: readonly Match[];
  /** `paused`: the run has reached a limit, and further matches can exist. */
  readonly state: 'running' | 'paused' | 'done';
  /** The right without which there is no search, or null. */
  readonly missing: string | null;
  readonly error: unknown;
  /** The placements of which this region has no copy. */
  readonly absentPrefixes: readonly string[];
  readonly resume: () => void;
}

const nameText = { environments: /^[\w./-]{0,256}$/, variables: /^[\w.-]{1,256}$/ } as const;

/** Searches the names of environments or of variables, within the rights of the user. */
export function useSearch(kind: 'environments' | 'variables', wanted: Wanted | null, limits: RunLimits): Search {
  const { text = '', prefix = '', selector = '' } = wanted ?? {};
  const missing = useMissingRight()(kind === 'variables' ? 'read' : 'list', folderOf(prefix));
  const enabled = wanted !== null && missing === null && nameText[kind].test(text);
  const part = kind === 'variables' ? { variablePart: text, namesOnly: false } : { namePart: text };
  const listing = { prefix, selector, pageSize: limits.matchesMax, ...part };
  const query = usePages(['search', listing], (token) => listNames(listing, token), { enabled });
  const { pages, hasNextPage, isFetching, error, fetchNextPage } = query;
  const matches = pages
    .flatMap(({ environments }) => environments)
    .flatMap((environment): Match[] =>
      kind === 'variables' ? environment.variables.map((variable) => ({ environment, variable })) : [{ environment }],
    );
  const key = JSON.stringify(listing);
  const [resumed, setResumed] = useState({ key, matches: 0, calls: 0 });
  const start = resumed.key === key ? resumed : { matches: 0, calls: 0 };
  const isWithinLimits = matches.length - start.matches < limits.matchesMax && pages.length - start.calls < limits.callsMax;
  const continues = hasNextPage && isWithinLimits && error === null;
  useEffect(() => {
    if (continues && !isFetching) void fetchNextPage();
  }, [continues, isFetching, fetchNextPage, pages.length]);
  return {
    matches,
    state: continues || isFetching || (enabled && query.isPending) ? 'running' : hasNextPage ? 'paused' : 'done',
    missing,
    error,
    absentPrefixes: pages[0]?.absentPrefixes ?? [],
    resume: () => {
      setResumed({ key, matches: matches.length, calls: pages.length });
      if (error !== null) void (pages.length === 0 ? query.refetch() : fetchNextPage());
    },
  };
}
