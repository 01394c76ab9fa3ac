import type { MirrorKind } from '@env-cli/wire/messages';
import { queryOptions, useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';

import { api } from '../api/clients.ts';
import { queries } from '../api/queries.ts';
import { learnTargetLabels } from '../base/option-labels.ts';
import { Dialog } from '../controls/dialog.tsx';
import { Loaded } from '../controls/states.tsx';

/** The kinds change only with an upgrade of the members. */
const staleMs = 300_000;

const kindsQuery = queryOptions({
  queryKey: ['kinds'],
  queryFn: async (): Promise<readonly MirrorKind[]> => {
    const { kinds } = await api.mirrors.kinds({});
    learnTargetLabels(kinds.flatMap(({ options }) => options));
    return kinds;
  },
  staleTime: staleMs,
  gcTime: Infinity,
});

/** Messages about mirrors get their labels from the kinds, so a read of mirrors also waits for this. It never rejects. */
export const loadKinds = (): Promise<void> => queries.prefetchQuery(kindsQuery);

/** Empty while the kinds are unknown. */
export const useKinds = (): readonly MirrorKind[] => useQuery(kindsQuery).data ?? [];

interface WithKindsProps {
  readonly title: string;
  readonly children: ReactNode;
}

/** Shows a dialog with fields of a target when the member has described them. */
export function WithKinds({ title, children }: WithKindsProps): ReactNode {
  const query = useQuery(kindsQuery);
  if (query.data !== undefined) return children;
  return (
    <Dialog title={title} isWide>
      <Loaded query={query} rows={3}>
        {() => null}
      </Loaded>
    </Dialog>
  );
}
