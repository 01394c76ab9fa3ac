import { keyOf } from '@env-cli/editing';
import { type ChangeRequest, RequestState } from '@env-cli/wire/messages';
import { useQuery } from '@tanstack/react-query';
import { useMemo } from 'react';

import { api } from '../api/clients.ts';
import type { Shown } from '../api/environments.ts';
import { useRequests } from '../api/requests.ts';

/** The newest requests whose reviews are read, because the list does not name all their variables. */
const reviewsMax = 10;

const isPartlyListed = ({ targets }: ChangeRequest): boolean =>
  targets.some(({ actions, variables, variableCount }) => variableCount > variables.length || actions.some(changesUnnamed));
const changesUnnamed = (action: string): boolean => ['replace', 'restore', 'delete', 'set-parents'].includes(action);

/** The number of the newest request that would change a variable, by the key of its cell. An outdated request changes nothing. */
export function useRequestedCells(environments: readonly Shown[]): ReadonlyMap<string, bigint> {
  const { data: list } = useRequests({ scope: environments.length === 1 ? environments[0]!.name : '' });
  const open = useMemo(
    () =>
      list?.requests.filter(
        ({ state, targets }) =>
          state !== RequestState.OUTDATED &&
          targets.some(({ environment }) => environments.some(({ name }) => name === environment)),
      ) ?? [],
    [list?.requests, environments],
  );
  const numbers = open.flatMap((request) => (isPartlyListed(request) ? request.number : [])).slice(0, reviewsMax);
  const { data: previews } = useQuery({
    queryKey: ['requested', numbers.join()],
    queryFn: async () =>
      new Map(await Promise.all(numbers.map(async (number) => [number, (await api.requests.show({ number })).preview] as const))),
  });
  return useMemo(() => {
    const cells = new Map<string, bigint>();
    for (const { number, targets } of open.toReversed())
      for (const { environment, variables } of previews?.get(number)?.changes ?? targets)
        for (const each of variables)
          cells.set(keyOf({ environment, name: typeof each === 'string' ? each : each.name }), number);
    return cells;
  }, [open, previews]);
}
