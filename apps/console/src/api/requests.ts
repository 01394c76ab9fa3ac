import { useQuery, type UseQueryResult } from '@tanstack/react-query';

import { namespace } from '../base/place.ts';
import { api } from './clients.ts';
import { useMissingRight } from './identity.ts';
import { allPages, queries, slowPollMs } from './queries.ts';
import { isRecent, type RequestList } from './request-rules.ts';

interface Selection {
  /** An environment or a folder. Defaults to the namespace. */
  readonly scope?: string;
  /** Whether the list also has the requests that are no longer open. */
  readonly closed?: boolean;
}

/** A poll without a change costs the member one number. After a change, the whole list is read, which also drops forgotten requests. */
async function readRequests(selection: Selection, last: RequestList | undefined): Promise<RequestList> {
  const readMs = Date.now();
  if (last !== undefined && isRecent(last, readMs)) {
    const { version } = await api.requests.list({ namespace, ...selection, afterVersion: last.version });
    if (version === last.version) return last;
  }
  const pages = await allPages((pageToken) => api.requests.list({ namespace, ...selection, pageToken }));
  return { requests: pages.flatMap(({ requests }) => requests).toReversed(), version: pages[0]!.version, readMs };
}

/** Like all polls, it pauses while the tab is hidden. */
export function useRequests({ scope = '', closed = false }: Selection, intervalMs = slowPollMs): UseQueryResult<RequestList> {
  return useQuery({
    queryKey: ['requests', scope, closed],
    queryFn: ({ queryKey }) => readRequests({ scope, closed }, queries.getQueryData<RequestList>(queryKey)),
    enabled: useMissingRight()('read', scope) === null,
    refetchInterval: intervalMs,
  });
}

/** Reads the lists on screen completely. */
export function rereadRequests(): void {
  queries.setQueriesData<RequestList>({ queryKey: ['requests'] }, (list) => list && { ...list, readMs: 0 });
  void queries.invalidateQueries({ queryKey: ['requests'] });
}
