import type { Protection } from '@env-cli/wire/messages';
import { keepPreviousData, useQuery } from '@tanstack/react-query';

import { namespace, overlaps } from '../base/place.ts';
import { api } from './clients.ts';
import { lastIdentity, useMissingRight } from './identity.ts';
import { allPages, queries, slowPollMs } from './queries.ts';
import { needsRequest } from './request-rules.ts';

/** The title of each button that submits a request in place of a write. */
export const requestAction = 'Request approval';

export async function readProtections(environment: string): Promise<Protection[]> {
  const pages = await allPages((pageToken) => api.protections.list({ namespace, environment, pageToken }));
  return pages.flatMap(({ protections }) => protections);
}

/** The protections of these environments. Empty while they are unknown: the cluster then refuses a write, which reads them again. */
export function useProtections(names: readonly string[]): readonly Protection[] {
  const { data = [] } = useQuery({
    queryKey: ['protections', names],
    queryFn: async () => (await Promise.all(names.map(readProtections))).flat(),
    enabled: useMissingRight()('read') === null,
    placeholderData: keepPreviousData,
    refetchInterval: slowPollMs,
    retry: false,
  });
  return data;
}

/** Those of these environments in which the user may make an emergency write. Only the cluster knows the groups of the user. */
export function useEmergencyAllowed(names: readonly string[]): readonly string[] {
  const isAdministrator = useMissingRight()('administer') === null;
  const { data = [] } = useQuery({
    queryKey: ['emergency', names],
    queryFn: async () => {
      const pages = await Promise.all(names.map((environment) => api.protections.list({ namespace, environment })));
      return names.filter((_, at) => pages[at]!.emergencyAllowed);
    },
    enabled: !isAdministrator,
    placeholderData: keepPreviousData,
    refetchInterval: slowPollMs,
  });
  return isAdministrator ? names : data;
}

/** Sentences on the names in the protections of these scopes that cannot do their part. */
export async function readProtectionProblems(scopes: readonly string[]): Promise<string[]> {
  const { problems } = await api.protections.check({});
  return problems
    .filter((each) => each.namespace === namespace && scopes.some((scope) => overlaps(each.scope, scope)))
    .map(({ scope, problem }) => `Protection of ${scope || '/'}: ${problem}.`);
}

/** Reads the protections on screen again. Returns whether the buttons then offer a request for this environment. */
export async function rereadProtections(environment: string): Promise<boolean> {
  const filter = { queryKey: ['protections'] };
  await queries.invalidateQueries(filter);
  const protections = queries.getQueriesData<Protection[]>(filter).flatMap(([, data = []]) => data);
  return needsRequest(protections, lastIdentity()!.principal, [environment]);
}
