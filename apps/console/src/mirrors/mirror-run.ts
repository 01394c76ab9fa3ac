import type { MirrorRun } from '@env-cli/wire/messages';
import { useQuery, type UseQueryResult } from '@tanstack/react-query';

import { queries } from '../api/queries.ts';

/** Repeats a call until its run is done, and returns each response. A run calls the target, which can cost money, so it starts once. */
export function useRun<Response extends { readonly run?: MirrorRun | undefined }>(
  queryKey: readonly unknown[],
  call: (runId: string, signal: AbortSignal) => Promise<Response>,
): UseQueryResult<Response> {
  return useQuery({
    queryKey,
    queryFn: async ({ signal }) => {
      let response = await call('', signal);
      while (response.run?.done === false) {
        queries.setQueryData(queryKey, response);
        response = await call(response.run.id, signal);
      }
      return response;
    },
    staleTime: Infinity,
    refetchOnWindowFocus: false,
    refetchOnReconnect: false,
  });
}
