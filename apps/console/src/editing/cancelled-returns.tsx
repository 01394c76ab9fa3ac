import type { Change } from '@env-cli/wire/messages';
import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';

import { readTemporaryValues } from '../api/temporary-values.ts';
import { Callout } from '../controls/states.tsx';

/** Names the temporary values whose returns the changes of a preview would cancel. */
export function CancelledReturns({ changes }: { readonly changes: readonly Change[] }): ReactNode {
  const ending = changes.flatMap(({ environment, variables }) =>
    variables
      .filter(
        ({ before, after }) =>
          before?.expireTime && before.origin === undefined && before.expireTime.seconds !== after?.expireTime?.seconds,
      )
      .map(({ name }) => ({ environment, name })),
  );
  const { data = [] } = useQuery({
    queryKey: ['temporary', 'cancelled', ending],
    queryFn: async () => {
      const scopes = [...new Set(ending.map(({ environment }) => environment))];
      const values = (await Promise.all(scopes.map((scope) => readTemporaryValues(scope).catch(() => [])))).flat();
      return values.filter((value) =>
        ending.some(({ environment, name }) => environment === value.environment && name === value.variable),
      );
    },
    enabled: ending.length > 0,
  });
  if (data.length === 0) return null;
  return (
    <Callout tone="warn">
      Cancels the return of {data.map(({ environment, variable }) => `${variable} in ${environment}`).join(', ')}
    </Callout>
  );
}
