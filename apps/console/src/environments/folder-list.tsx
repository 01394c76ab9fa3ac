import { compareStages } from '@env-cli/editing';
import type { Environment } from '@env-cli/wire/messages';
import { useQuery } from '@tanstack/react-query';
import { FileUp, Folder as FolderIcon, Search, SearchX } from 'lucide-react';
import { type ReactNode, useEffect, useState } from 'react';
import { Link } from 'wouter';

import { type Folder, listNames } from '../api/environments.ts';
import { usePages } from '../api/queries.ts';
import { commandOf, lastSegmentOf, routeOf, useParameter } from '../base/place.ts';
import { counted, formatNumber } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { fieldsOf, Input } from '../controls/fields.tsx';
import { Labels } from '../controls/labels.tsx';
import { NameInput } from '../controls/name-input.tsx';
import { Section, Table } from '../controls/page.tsx';
import { Callout, Empty, Loaded, More } from '../controls/states.tsx';
import { ImportButton } from '../editing/import-dialog.tsx';
import { RecentlyDeleted } from './deleted.tsx';

/** A search pauses after this many further matches. */
const matchesPerRun = 100;
/** Each preview is a call, so only the first folders have one. */
const previewsMax = 12;
const previewNamesMax = 6;

/** The entries of a folder, or the results of a search below it. */
export function FolderList({
  prefix,
  variables,
  folder: { query, folders, environments },
}: {
  readonly prefix: string;
  /** Known names, which the search completes. */
  readonly variables: readonly string[];
  readonly folder: Folder;
}): ReactNode {
  const [[selector, setSelector], [variable, setVariable]] = [useParameter('selector'), useParameter('variable')];
  if (query.isSuccess && !query.hasNextPage && folders.length + environments.length === 0) {
    return (
      <>
        <RecentlyDeleted prefix={prefix} isAside />
        <Empty
          icon={FileUp}
          title="Drop a .env file"
          detail="Drop it anywhere on this page. Each file becomes an environment, after your review."
          command={commandOf('import', '.env', `${prefix || 'app/'}dev`, '--create')}
        >
          <ImportButton place={prefix} look="filled">
            Import files
          </ImportButton>
        </Empty>
      </>
    );
  }
  const listed = new Map(query.pages.flatMap((page) => page.environments).map((each) => [each.name, each]));
  return (
    <div key={`${selector} ${variable}`}>
      <form
        className="toolbar form"
        onSubmit={(event) => {
          event.preventDefault();
          const fields = fieldsOf(event.currentTarget);
          setSelector(fields('selector').trim());
          setVariable(fields('variable').trim());
        }}
      >
        <Input
          label="With labels"
          name="selector"
          className="mono"
          placeholder="team=payments,tier!=test"
          defaultValue={selector}
        />
        <NameInput
          kind="variable"
          names={variables}
          label="With the variable"
          name="variable"
          placeholder="DB_URL"
          defaultValue={variable}
        />
        <Button type="submit" icon={Search}>
          Search
        </Button>
      </form>
      {selector || variable ? (
        <Matches prefix={prefix} selector={selector} variable={variable} />
      ) : (
        <Loaded query={query}>
          {() => (
            <>
              {folders.length > 0 && (
                <Section title="Folders">
                  <div className="cards">
                    {folders.map((name, at) => (
                      <Link key={name} className="card folder" href={routeOf(name)}>
                        <FolderIcon />
                        <span className="clipped">
                          {lastSegmentOf(name)}
                          {at < previewsMax && <Preview prefix={name} />}
                        </span>
                      </Link>
                    ))}
                  </div>
                </Section>
              )}
              <EnvironmentTable rows={environments.map((name) => listed.get(name)!)} />
              <More query={query} />
            </>
          )}
        </Loaded>
      )}
    </div>
  );
}

function Preview({ prefix }: { readonly prefix: string }): ReactNode {
  const { data } = useQuery({
    queryKey: ['preview', prefix],
    queryFn: () => listNames({ prefix, delimiter: '/', pageSize: previewNamesMax }),
  });
  const names = data && [...data.folders, ...data.environments.map(({ name }) => name).toSorted(compareStages)];
  return (
    <small className="clipped">
      {names?.map((name) => name.slice(prefix.length)).join(' · ')}
      {data?.nextPageToken && ' …'}
    </small>
  );
}

function Matches(search: Readonly<Record<'prefix' | 'selector' | 'variable', string>>): ReactNode {
  const query = usePages(['search', search], (token) => listNames(search, token));
  const { pages, hasNextPage, isFetching, isError, fetchNextPage } = query;
  const [wanted, setWanted] = useState(matchesPerRun);
  const rows = pages.flatMap((page) => page.environments);
  const isRunning = hasNextPage && !isError && rows.length < wanted;
  useEffect(() => {
    if (isRunning && !isFetching) void fetchNextPage();
  }, [isRunning, isFetching, fetchNextPage, pages.length]);
  return (
    <Loaded query={query}>
      {() => (
        <>
          <div className="toolbar">
            <output className="muted">
              {counted(rows.length, 'match', 'matches')}
              {hasNextPage && ` in the first ${counted(pages.length, 'page')}`}
            </output>
            {hasNextPage && (
              <Button look="small" onClick={() => setWanted(isRunning ? 0 : rows.length + matchesPerRun)}>
                {isRunning ? 'Stop' : 'Continue'}
              </Button>
            )}
            {pages[0]!.absentPrefixes.length > 0 && (
              <Callout tone="neutral">
                Not searched, because this region has no copy: {pages[0]!.absentPrefixes.join(', ')}
              </Callout>
            )}
          </div>
          <EnvironmentTable rows={rows} />
          {rows.length === 0 && !hasNextPage && <Empty icon={SearchX} title="No matches" />}
        </>
      )}
    </Loaded>
  );
}

function EnvironmentTable({ rows }: { readonly rows: readonly Environment[] }): ReactNode {
  return (
    rows.length > 0 && (
      <Table
        label="Environments"
        rows={rows}
        columns={{
          Environment: ({ name }) => (
            <Link className="name" href={routeOf(name)}>
              {name}
            </Link>
          ),
          Labels: ({ labels }) => <Labels labels={labels} />,
          Description: ({ description }) => description && <span className="muted">{description}</span>,
          Revision: ({ modifyRevision }) => <span className="muted">{formatNumber(modifyRevision)}</span>,
        }}
      />
    )
  );
}
