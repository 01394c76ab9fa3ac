import { UseState } from '@env-cli/wire/messages';
import { type ReactNode, useState } from 'react';

import { api } from '../api/clients.ts';
import { useMissingRight } from '../api/identity.ts';
import { pollMs, usePages } from '../api/queries.ts';
import { read } from '../api/read.ts';
import { namespace } from '../base/place.ts';
import { capitalized, counted, enumName, formatNumber } from '../base/wording.ts';
import { Dialog } from '../controls/dialog.tsx';
import { EnvironmentLink } from '../controls/environment-link.tsx';
import { Checkbox } from '../controls/fields.tsx';
import { Light, Tag, type Tone } from '../controls/labels.tsx';
import { Table } from '../controls/page.tsx';
import { Callout, Loaded, More } from '../controls/states.tsx';

const namesShownMax = 8;
const tones: Readonly<Partial<Record<UseState, Tone>>> = {
  [UseState.CURRENT]: 'good',
  [UseState.PENDING]: 'accent',
  [UseState.FROZEN]: 'bad',
  [UseState.COPY]: 'warn',
  [UseState.CONTAINS]: 'warn',
};

interface Source {
  readonly name: string;
  readonly home: string;
  /** Empty for all variables. */
  readonly variable: string;
}

/** The environments and mirrors that contain variables of a source. */
export function Uses({ name, home, variable, copies = false }: Source & { readonly copies?: boolean }): ReactNode {
  const query = usePages(
    ['links', 'uses', name, variable, copies],
    (pageToken) =>
      read(
        (options, call) =>
          api.environments.uses({ namespace, name, variable, copies, contained: copies, pageToken, options }, call),
        home,
      ),
    // The search for copies scans the namespace, so it does not poll.
    { ...(!copies && { pollMs }), isEmpty: ({ uses }) => uses.length === 0 },
  );
  const hidden = query.pages.reduce((sum, page) => sum + page.hidden, 0);
  const pendingRevision = query.pages.at(-1)?.pendingRevision ?? 0n;
  return (
    <Loaded query={query} rows={3}>
      {() => (
        <>
          {pendingRevision > 0n && (
            <Callout tone="neutral">Revision {formatNumber(pendingRevision)} has not reached all dependents yet.</Callout>
          )}
          <Table
            label="Uses"
            rows={query.pages.flatMap((page) => page.uses)}
            columns={{
              Environment: ({ environment }) => <EnvironmentLink name={environment} />,
              Variables: ({ variables }) => (
                <p className="mono">
                  {variables.slice(0, namesShownMax).join(', ')}
                  {variables.length > namesShownMax && ` and ${formatNumber(variables.length - namesShownMax)} more`}
                </p>
              ),
              State: ({ state }) => <Light tone={tones[state] ?? 'neutral'}>{capitalized(enumName(UseState, state))}</Light>,
              Mirrors: ({ mirrors }) =>
                mirrors.map(({ mirror, delivered }) => (
                  <Tag key={mirror} tone={delivered ? 'good' : 'warn'}>
                    {mirror}: {delivered ? 'delivered' : 'behind'}
                  </Tag>
                )),
            }}
          />
          {hidden > 0 && <small>And {counted(hidden, 'dependent')} that you cannot list.</small>}
          <More query={query} />
        </>
      )}
    </Loaded>
  );
}

export function UsesDialog({ isSecret, ...source }: Source & { readonly isSecret: boolean }): ReactNode {
  const [copies, setCopies] = useState(false);
  const noReveal = useMissingRight()('reveal', source.name);
  return (
    <Dialog title={`Uses of ${source.variable} of ${source.name}`} isWide>
      {isSecret && (
        <Checkbox
          label="Also find copies"
          hint={noReveal ?? 'Secrets with the same value and no link'}
          disabled={noReveal !== null}
          onChange={({ target }) => setCopies(target.checked)}
        />
      )}
      <Uses {...source} copies={copies} />
    </Dialog>
  );
}
