import type { TemporaryValue } from '@env-cli/wire/messages';
import { keepPreviousData, useQuery } from '@tanstack/react-query';

import { namespace } from '../base/place.ts';
import { api } from './clients.ts';
import type { Shown } from './environments.ts';
import { useMissingRight } from './identity.ts';
import { allPages } from './queries.ts';

/** Fails with NOT_HOME in another region than the home. */
export async function readTemporaryValues(scope: string): Promise<TemporaryValue[]> {
  const pages = await allPages((pageToken) => api.requests.list({ namespace, scope, temporaryValues: true, pageToken }));
  return pages.flatMap(({ temporaryValues }) => temporaryValues);
}

const none: readonly TemporaryValue[] = [];

/** The own and inherited temporary values. Each has an expiry, which the screen still shows if this read fails. */
export function useTemporaryValues(environments: readonly Shown[]): readonly TemporaryValue[] {
  const missing = useMissingRight();
  const expiring = environments.flatMap(({ name, variables }) =>
    [...variables.values()]
      .filter(({ expireTime }) => expireTime !== undefined)
      .map(({ origin = name, modifyRevision }) => ({ origin, revision: String(modifyRevision) })),
  );
  const scopes = [...new Set(expiring.map(({ origin }) => origin))].filter((name) => missing('read', name) === null);
  const { data = none } = useQuery({
    queryKey: ['temporary', expiring],
    queryFn: async () => (await Promise.all(scopes.map((scope) => readTemporaryValues(scope).catch(() => [])))).flat(),
    placeholderData: keepPreviousData,
  });
  return data;
}
