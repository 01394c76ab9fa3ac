import { matchesLabels, parseLabelSelector } from '@env-cli/mirroring';
import { DeliveryState, type EnvironmentDelivery, type Mirror, type MirrorsStatusResponse } from '@env-cli/wire/messages';
import { useQueries, useQuery, type UseQueryResult } from '@tanstack/react-query';

import { api } from '../api/clients.ts';
import type { Shown } from '../api/environments.ts';
import { useMissingRight } from '../api/identity.ts';
import { pollMs, quickPollMs, slowPollMs } from '../api/queries.ts';
import { read } from '../api/read.ts';
import { namespace } from '../base/place.ts';
import { loadKinds } from './mirror-kinds.tsx';
import { checkedHealth, failedStates, type Health } from './mirror-state.ts';

/** A delivery usually takes less than a second, so the first polls are quick. */
const quickPollsMax = 10;

export function useMirrors(intervalMs: number | false = false): UseQueryResult<Mirror[]> {
  return useQuery({
    queryKey: ['mirrors'],
    queryFn: async () => {
      const [{ mirrors }] = await Promise.all([
        read((options, call) => api.mirrors.list({ namespace, options }, call)),
        loadKinds(),
      ]);
      return mirrors;
    },
    enabled: useMissingRight()('read') === null,
    refetchInterval: intervalMs,
    staleTime: pollMs,
  });
}

const problemsShownMax = 2;

export interface CheckedMirror {
  readonly mirror: Mirror;
  /** With the first failed deliveries. Undefined while it is unknown. */
  readonly status: MirrorsStatusResponse | undefined;
  readonly health: Health;
}

/** A page that polls the status of its only mirror passes `retryingCount`. */
export function useChecked(mirrors: readonly Mirror[], retryingCount = 0n): CheckedMirror[] {
  const results = useQueries({
    queries: mirrors.map(({ name, failedCount }) => ({
      // The filter scans deliveries, so it runs less often than the list, and when the number of failures changes.
      queryKey: ['mirrors', name, 'problems', String(failedCount), String(retryingCount)],
      queryFn: () =>
        api.mirrors.status({
          namespace,
          name,
          pageSize: problemsShownMax,
          deadLetters: true,
          states: [...failedStates, DeliveryState.UNSYNCED],
        }),
      refetchInterval: slowPollMs,
    })),
  });
  return mirrors.map((mirror, at) => {
    const { data, isError } = results[at]!;
    const status = isError ? undefined : data;
    return { mirror, status, health: checkedHealth(mirror, status) };
  });
}

export function selects({ scope, prefix, selector }: Mirror, { name, labels }: Pick<Shown, 'name' | 'labels'>): boolean {
  const parsed = parseLabelSelector(selector);
  const pairs = Object.entries(labels).map(([key, value]) => ({ key, value }));
  return (
    (scope ? name === scope : name.startsWith(prefix)) && parsed.kind === 'selector' && matchesLabels(parsed.selector, pairs)
  );
}

/** The visible mirrors that select at least one of the environments. */
export function useMirrorsOf(environments: readonly Shown[]): Mirror[] {
  return (useMirrors().data ?? []).filter(
    (mirror) => !mirror.standby && !mirror.deleting && environments.some((each) => selects(mirror, each)),
  );
}

export interface MirrorDelivery {
  readonly mirror: Mirror;
  /** Undefined while the state is unknown. */
  readonly delivery: EnvironmentDelivery | undefined;
}

export function useDeliveries(environment: Shown): MirrorDelivery[] {
  const mirrors = useMirrorsOf(environment.modifyRevision === 0n ? [] : [environment]);
  const results = useQueries({
    queries: mirrors.map(({ name }) => ({
      // With the revision in the key, the state of an earlier write never stands for a later one.
      queryKey: ['mirrors', name, 'delivery', environment.name, String(environment.modifyRevision)],
      queryFn: async () => (await api.mirrors.status({ namespace, name, environment: environment.name })).environments,
      refetchInterval: ({ state }: { state: { data: EnvironmentDelivery[] | undefined; dataUpdateCount: number } }) => {
        if (state.data?.[0]?.state !== DeliveryState.PENDING) return slowPollMs;
        return state.dataUpdateCount < quickPollsMax ? quickPollMs : pollMs;
      },
    })),
  });
  return mirrors.flatMap((mirror, at) => {
    const { data, isError } = results[at]!;
    return data?.length === 0 ? [] : { mirror, delivery: isError ? undefined : data?.[0] };
  });
}
