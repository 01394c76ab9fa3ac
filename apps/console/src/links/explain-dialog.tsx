import { useQuery } from '@tanstack/react-query';
import { CornerDownRight } from 'lucide-react';
import type { ReactNode } from 'react';

import { api } from '../api/clients.ts';
import type { Shown } from '../api/environments.ts';
import { read } from '../api/read.ts';
import { namespace } from '../base/place.ts';
import { formatNumber } from '../base/wording.ts';
import { Dialog } from '../controls/dialog.tsx';
import { EnvironmentLink } from '../controls/environment-link.tsx';
import { Age, Tag } from '../controls/labels.tsx';
import { Table } from '../controls/page.tsx';
import { Callout, Loaded } from '../controls/states.tsx';

const indentPx = 14;

/** Why a variable has its stored value. */
export function ExplainDialog({
  seen: { name, home },
  variable,
}: {
  readonly seen: Shown;
  readonly variable: string;
}): ReactNode {
  const query = useQuery({
    queryKey: ['live', 'explain', name, variable],
    queryFn: () => read((options, call) => api.environments.explain({ namespace, name, variable, options }, call), home),
  });
  return (
    <Dialog title={`Origin of ${variable} in ${name}`} isWide>
      <Loaded query={query} rows={3}>
        {({ parts, frozen }) => (
          <>
            {frozen && (
              <Callout tone="bad">
                {name} is frozen: {frozen}
              </Callout>
            )}
            <Table
              label="Parts"
              rows={parts}
              columns={{
                Variable: ({ depth, variable: part }) => (
                  <>
                    {depth > 0 && (
                      <CornerDownRight
                        className="muted"
                        role="img"
                        aria-label={`part at level ${depth}`}
                        style={{ marginLeft: (depth - 1) * indentPx }}
                      />
                    )}
                    <code className="name">{part}</code>
                  </>
                ),
                'Defined in': ({ origin }) => <EnvironmentLink name={origin} />,
                Notes: ({ template, secret, overrides }) => (
                  <>
                    {template && <Tag>template</Tag>}
                    {secret && <Tag>secret</Tag>}
                    {overrides.map((each) => (
                      <Tag key={each}>overrides {each}</Tag>
                    ))}
                  </>
                ),
                'Last change': ({ revision, principal, time }) =>
                  revision > 0n && (
                    <small>
                      revision {formatNumber(revision)}
                      {principal && ` · ${principal}`}
                      {time && ' · '}
                      <Age time={time} />
                    </small>
                  ),
              }}
            />
          </>
        )}
      </Loaded>
    </Dialog>
  );
}
