import { rowsOfCheck } from '@env-cli/editing';
import type { ReactNode } from 'react';

import { api } from '../api/clients.ts';
import { slowPollMs, usePages } from '../api/queries.ts';
import { read } from '../api/read.ts';
import { isFolder, namespace } from '../base/place.ts';
import { counted } from '../base/wording.ts';
import { Light } from '../controls/labels.tsx';
import { Section } from '../controls/page.tsx';
import { Callout, Loaded, More } from '../controls/states.tsx';
import { FindingTable } from './findings.tsx';
import { Schemas } from './schemas.tsx';

/** The findings and schemas of an environment or a folder. */
export function Checks({ scope }: { readonly scope: string }): ReactNode {
  const query = usePages(
    ['links', 'check', scope],
    (pageToken) => read((options, call) => api.policies.check({ namespace, scope, pageToken, options }, call)),
    { pollMs: slowPollMs, isEmpty: (page) => rowsOfCheck(page).length === 0 },
  );
  const rows = query.pages.flatMap((page) => rowsOfCheck(page));
  const { home = '', remotePrefixes = [] } = query.pages[0] ?? {};
  const checked = counted(
    query.pages.reduce((sum, page) => sum + page.checked, 0),
    'environment',
  );
  return (
    <Loaded query={query}>
      {() => (
        <>
          <Section title="Violations, frozen environments and expiring values">
            <Light tone={rows.length > 0 ? 'warn' : 'good'}>
              {counted(rows.length, 'finding')} in {query.hasNextPage && 'the first '}
              {checked}
            </Light>
            {remotePrefixes.length > 0 && (
              <Callout tone="warn">
                The check is incomplete for folders with a home in another region. Check each of them: {remotePrefixes.join(', ')}
              </Callout>
            )}
            <FindingTable rows={rows} />
            <More query={query} />
          </Section>
          <Schemas scope={scope} canBeRemote={isFolder(scope) && (home !== '' || remotePrefixes.length > 0)} />
        </>
      )}
    </Loaded>
  );
}
