import type { Instance } from '@env-cli/wire/messages';
import { useQuery } from '@tanstack/react-query';
import { Server } from 'lucide-react';
import type { ReactNode } from 'react';

import { api } from '../api/clients.ts';
import { pollMs, slowPollMs } from '../api/queries.ts';
import { read } from '../api/read.ts';
import { commandOf, namespace } from '../base/place.ts';
import { counted, formatNumber } from '../base/wording.ts';
import { Age, Light } from '../controls/labels.tsx';
import { Section, Table } from '../controls/page.tsx';
import { Callout, Empty, Loaded } from '../controls/states.tsx';

const rowsMax = 200;

/** Which programs have the newest revision of an environment. */
export function InstancesTab({ name }: { readonly name: string }): ReactNode {
  const query = useQuery({
    queryKey: ['instances', name],
    queryFn: () => read((options, call) => api.environments.instances({ namespace, name, options }, call)),
    refetchInterval: ({ state }) => ((state.data?.instances.length ?? 0) > rowsMax ? slowPollMs : pollMs),
  });
  return (
    <Loaded query={query} rows={3}>
      {() => {
        const { revision, instances, incomplete, region, isEventual } = query.data!;
        const isCurrent = (instance: Instance): boolean => instance.revision >= revision;
        const causes = isEventual ? [...incomplete, 'a newer revision can exist'] : incomplete;
        const where = region === '' ? '' : ` in the region ${region}`;
        return (
          <Section title="Who has the newest revision">
            {causes.length > 0 && <Callout tone="warn">The list is incomplete: {causes.join('; ')}.</Callout>}
            {instances.length === 0 ? (
              <Empty
                icon={Server}
                title={`No instance is known${where}`}
                detail="A program appears here when it reads or watches this environment with its secrets."
                command={commandOf('run', name, '--watch', '--', 'COMMAND')}
              />
            ) : (
              <>
                <p>
                  Revision {formatNumber(revision)} was sent to {formatNumber(instances.filter(isCurrent).length)} of{' '}
                  {counted(instances.length, 'instance')}
                  {where}.
                </p>
                <Table
                  label="Instances"
                  rows={instances.toSorted((a, b) => Number(isCurrent(a)) - Number(isCurrent(b))).slice(0, rowsMax)}
                  keyOf={({ principal, host }) => `${host} ${principal}`}
                  columns={{
                    Principal: ({ principal }) => principal,
                    Host: ({ host }) => <span className="mono">{host}</span>,
                    State: (each) => (
                      <Light tone={isCurrent(each) ? 'good' : 'warn'}>{isCurrent(each) ? 'Current' : 'Behind'}</Light>
                    ),
                    Revision: (each) => (each.revision === 0n ? 'Unknown' : formatNumber(each.revision)),
                    Subscribed: ({ subscribed }) => (subscribed ? 'Yes' : 'No'),
                    'Last read': ({ readTime }) => <Age time={readTime} />,
                  }}
                />
                {instances.length > rowsMax && (
                  <small>
                    And {formatNumber(instances.length - rowsMax)} more. To list all, run{' '}
                    <code>{commandOf('instances', name)}</code>.
                  </small>
                )}
              </>
            )}
            <small>Masked reads, disconnected programs and programs behind an agent or a mirror are not listed.</small>
          </Section>
        );
      }}
    </Loaded>
  );
}
