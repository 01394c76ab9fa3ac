import type { Finding, Policy } from '@env-cli/wire/messages';
import { keepPreviousData, useQuery } from '@tanstack/react-query';

import { namespace } from '../base/place.ts';
import { api } from './clients.ts';
import type { Shown } from './environments.ts';
import { allPages, slowPollMs } from './queries.ts';
import { read } from './read.ts';

/** The policies that apply to an environment. */
export async function readPolicies({ name: environment, home }: Shown): Promise<Policy[]> {
  const pages = await allPages((pageToken) =>
    read((options, call) => api.policies.list({ namespace, environment, pageToken, options }, call), home),
  );
  return pages.flatMap(({ policies }) => policies);
}

async function readFindings({ name: scope, home }: Shown): Promise<Finding[]> {
  const pages = await allPages((pageToken) =>
    read((options, call) => api.policies.check({ namespace, scope, pageToken, options }, call), home),
  );
  return pages.flatMap(({ findings }) => findings);
}

const none: readonly Finding[] = [];

/** It also polls, because no watch reports a new schema, an expiry or a frozen environment. */
export function useFindings(environments: readonly Shown[]): {
  readonly findings: readonly Finding[];
  readonly isError: boolean;
} {
  const existing = environments.filter(({ modifyRevision }) => modifyRevision > 0n);
  const { data = none, isError } = useQuery({
    queryKey: ['links', 'findings', existing.map(({ name, modifyRevision }) => `${name} ${modifyRevision}`)],
    queryFn: async () => (await Promise.all(existing.map(readFindings))).flat(),
    placeholderData: keepPreviousData,
    refetchInterval: slowPollMs,
  });
  return { findings: data, isError };
}

/** The pages of a scan that runs without the user asking for more. */
const scanPagesMax = 10;

/** The last page has a token if the scan is incomplete. */
export async function firstPages<Page extends { readonly nextPageToken: string }>(
  load: (token: string) => Promise<Page>,
): Promise<Page[]> {
  const pages = [await load('')];
  while (pages.at(-1)!.nextPageToken !== '' && pages.length < scanPagesMax) pages.push(await load(pages.at(-1)!.nextPageToken));
  return pages;
}
