import type { ChangeRequest } from '@env-cli/wire/messages';
import { GitPullRequestArrow } from 'lucide-react';
import { type ReactNode, useEffect, useState } from 'react';

import { useMissingRight } from '../api/identity.ts';
import { pollMs } from '../api/queries.ts';
import { rereadRequests, useRequests } from '../api/requests.ts';
import { authorOf, counted } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Age } from '../controls/labels.tsx';
import { Page, Table } from '../controls/page.tsx';
import { Allowed, Empty, Loaded } from '../controls/states.tsx';
import { RequestLink, StateTag, useRegionNote } from './request-labels.tsx';
import { isOpen } from './request-status.ts';

const rowsPerPage = 100;

const columns: Readonly<Record<string, (request: ChangeRequest) => ReactNode>> = {
  Request: ({ number }) => <RequestLink number={number} />,
  State: (request) => <StateTag request={request} />,
  Environments: ({ targets }) => <code>{targets.map(({ environment }) => environment).join(', ')}</code>,
  Reason: ({ reason }) => reason && <q>{reason}</q>,
  Author: ({ author }) => authorOf(author),
  Submitted: ({ submitTime }) => <Age time={submitTime} />,
};

export function RequestsPage(): ReactNode {
  // The list of the navigation can still have requests as waiting that are outdated.
  useEffect(() => rereadRequests(), []);
  return <Page title="Requests" tabs={{ Open: <Requests closed={false} />, Closed: <Requests closed /> }} />;
}

function Requests({ closed }: { readonly closed: boolean }): ReactNode {
  const [query, regionNote] = [useRequests({ closed }, pollMs), useRegionNote()];
  const [count, setCount] = useState(rowsPerPage);
  const rows = query.data?.requests.filter((request) => isOpen(request) !== closed) ?? [];
  return (
    <Allowed missing={useMissingRight()('read')}>
      {regionNote && <p className="toolbar muted">{regionNote}</p>}
      <Loaded query={query}>
        {() =>
          rows.length === 0 ? (
            <Empty
              icon={GitPullRequestArrow}
              title={closed ? 'No closed requests' : 'No open requests'}
              detail="A change of a protected environment waits here for its approval."
            />
          ) : (
            <Table label="Requests" rows={rows.slice(0, count)} keyOf={({ number }) => String(number)} columns={columns} />
          )
        }
      </Loaded>
      {rows.length > count && (
        <p className="more">
          <Button look="small" onClick={() => setCount(count * 4)}>
            Show more of {counted(rows.length, 'request')}
          </Button>
        </p>
      )}
    </Allowed>
  );
}
