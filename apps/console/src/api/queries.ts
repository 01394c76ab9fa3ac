import { type InfiniteData, QueryClient, useInfiniteQuery, type UseInfiniteQueryResult } from '@tanstack/react-query';
import { useEffect } from 'react';

import { isTemporary } from './problem.ts';

/** The interval for screens without a watch. */
export const pollMs = 2000;
/** The interval for a result that usually takes less than a second. */
export const quickPollMs = 400;
/** The interval for lists and badges that stay on each screen. */
export const slowPollMs = 10_000;
const readRetriesMax = 1;

/** The cache contains only masked responses. */
export const queries = new QueryClient({
  defaultOptions: {
    // A cluster on this machine is reachable while the browser reports that it is offline.
    queries: { networkMode: 'always', gcTime: 0, retry: (count, error) => count < readRetriesMax && isTemporary(error) },
    mutations: { networkMode: 'always', gcTime: 0 },
  },
});

export type Pages<Page> = UseInfiniteQueryResult<InfiniteData<Page>> & { readonly pages: readonly Page[] };

interface PagesOptions<Page> {
  readonly enabled?: boolean;
  /** Applies only to a single page, because each poll reads all loaded pages again. */
  readonly pollMs?: number;
  /** A page can be empty and have a successor, which is then loaded at once. */
  readonly isEmpty?: (page: Page) => boolean;
}

/** After this many pages, only the user asks for the next one. */
const automaticPagesMax = 50;

export function usePages<Page extends { readonly nextPageToken: string }>(
  queryKey: readonly unknown[],
  load: (pageToken: string) => Promise<Page>,
  { enabled = true, pollMs: intervalMs, isEmpty }: PagesOptions<Page> = {},
): Pages<Page> {
  const query = useInfiniteQuery({
    queryKey,
    enabled,
    queryFn: ({ pageParam }) => load(pageParam),
    initialPageParam: '',
    getNextPageParam: (page) => page.nextPageToken || null,
    refetchInterval: ({ state }) => (state.data?.pages.length ?? 1) === 1 && intervalMs,
    refetchOnWindowFocus: ({ state }) => state.data?.pages.length === 1,
  });
  const { hasNextPage, isFetching, isError, fetchNextPage } = query;
  const pages = query.data?.pages ?? [];
  const continues =
    hasNextPage && !isFetching && !isError && pages.length < automaticPagesMax && isEmpty?.(pages.at(-1)!) === true;
  useEffect(() => {
    if (continues) void fetchNextPage();
  }, [continues, fetchNextPage, pages.length]);
  return { ...query, pages };
}

/** A cluster has at most 1,000 policies, and a page handles at least one. Requests need fewer pages. */
const pagesMax = 1000;

export async function allPages<Page extends { readonly nextPageToken: string }>(
  load: (token: string) => Promise<Page>,
): Promise<Page[]> {
  const pages = [await load('')];
  while (pages.at(-1)!.nextPageToken !== '' && pages.length < pagesMax) pages.push(await load(pages.at(-1)!.nextPageToken));
  return pages;
}
