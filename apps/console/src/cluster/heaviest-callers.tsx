import { formatShare, type Seen } from '@env-cli/doctor';
import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';

import { api } from '../api/clients.ts';
import { useMissingRight } from '../api/identity.ts';
import { pollMs } from '../api/queries.ts';
import { formatBytes, formatNumber } from '../base/wording.ts';
import { Tag } from '../controls/labels.tsx';
import { Section, Table } from '../controls/page.tsx';
import { Skeleton } from '../controls/states.tsx';
import { numeric } from './member-facts.ts';
import { denied, gapOf } from './scanned-facts.ts';

async function loadCallers() {
  const { callers, uncountedMembers } = await api.cluster.callers({});
  return { callers: callers.map(numeric), uncountedMembers: uncountedMembers.map(numeric) };
}

/** Undefined until the first response. */
type SeenCallers = Seen<Awaited<ReturnType<typeof loadCallers>>> | undefined;

export function useCallers(): SeenCallers {
  const missing = useMissingRight()('administer');
  const { data } = useQuery({
    queryKey: ['callers'],
    // The findings wait for this query, so a failure is a result, and causes no retries.
    queryFn: () =>
      loadCallers().then(
        (value) => ({ value }),
        (error: unknown) => ({ gap: gapOf(error) }),
      ),
    refetchInterval: pollMs,
    enabled: missing === null,
  });
  return missing === null ? data : { gap: denied(missing) };
}

export function HeaviestCallers({ seen }: { readonly seen: SeenCallers }): ReactNode {
  if (seen?.gap?.cause === 'denied') return null;
  return (
    <Section title="Heaviest callers">
      {seen === undefined && <Skeleton rows={2} />}
      {seen?.gap && <p className="muted">The callers cannot be loaded. The findings give the reason.</p>}
      {seen?.value && (
        <>
          <Table
            label="Heaviest callers"
            rows={seen.value.callers}
            keyOf={({ name }) => name}
            columns={{
              Caller: ({ name, heavyIn }) => (
                <>
                  <code>{name}</code>
                  {heavyIn.length > 0 && <Tag tone="warn">heavy: {heavyIn.join(', ')}</Tag>}
                </>
              ),
              Time: ({ timeShare }) => formatShare(timeShare),
              'Calls/s': ({ callsPerSecond }) => formatNumber(callsPerSecond),
              Connections: ({ connections }) => formatNumber(connections),
              Written: ({ writtenBytes }) => formatBytes(writtenBytes),
            }}
          />
          {seen.value.uncountedMembers.map(({ memberId, error }) => (
            <p key={memberId}>
              The callers of member {memberId} are missing: {error}.
            </p>
          ))}
          <p className="muted">
            Time is the highest share of one member. Time and calls cover about 10 seconds, and written bytes about an hour.
          </p>
        </>
      )}
    </Section>
  );
}
