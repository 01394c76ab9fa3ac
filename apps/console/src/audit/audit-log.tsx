import { timestampDate, timestampFromDate, timestampFromMs } from '@bufbuild/protobuf/wkt';
import { verbs } from '@env-cli/access';
import { AuditOutcome, type AuditRecord } from '@env-cli/wire/messages';
import { useQuery } from '@tanstack/react-query';
import { ScrollText, Search } from 'lucide-react';
import { type ReactNode, useState } from 'react';

import { SubjectInput } from '../access/grant-dialogs.tsx';
import { useMissingRight } from '../api/identity.ts';
import { namespace } from '../base/place.ts';
import { authorOf, capitalized, counted, enumName, formatNumber } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { fieldsOf, Input, Select } from '../controls/fields.tsx';
import { Light, Tag } from '../controls/labels.tsx';
import { NameInput } from '../controls/name-input.tsx';
import { Table } from '../controls/page.tsx';
import { Allowed, Callout, Empty, Loaded } from '../controls/states.tsx';
import { hourMs, missingMembersNote, ranges, searchAudit } from './audit-search.ts';

const recordsMax = 1000;
const namesShownMax = 3;
const times = new Intl.DateTimeFormat('en', {
  month: 'short',
  day: 'numeric',
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  hourCycle: 'h23',
});

type Filters = Readonly<Record<'hours' | 'until' | 'principal' | 'verb' | 'environment', string>>;

interface Found {
  readonly records: readonly AuditRecord[];
  readonly totalCount: number;
  readonly missingMembers: readonly bigint[];
}

/** The stream starts with the oldest record, and only its end stays in memory. */
async function search({ hours, until, ...filters }: Filters, signal: AbortSignal): Promise<Found> {
  const end = until === '' ? undefined : new Date(until);
  const request = {
    ...filters,
    namespace: filters.environment && namespace,
    since: timestampFromMs((end?.getTime() ?? Date.now()) - Number(hours) * hourMs),
    until: end && timestampFromDate(end),
  };
  let [newest, totalCount]: [readonly AuditRecord[], number] = [[], 0];
  const missingMembers = await searchAudit(request, signal, (records) => {
    newest = [...records.toReversed(), ...newest].slice(0, recordsMax);
    totalCount += records.length;
  });
  return { records: newest, totalCount, missingMembers };
}

const listed = (names: readonly string[]): string =>
  names.slice(0, namesShownMax).join(', ') + (names.length > namesShownMax ? ` +${names.length - namesShownMax}` : '');

export function AuditLog({ scope = '' }: { readonly scope?: string }): ReactNode {
  const missing = useMissingRight()('audit');
  const [{ filters, run }, setSearch] = useState({
    filters: { hours: '24', until: '', principal: '', verb: '', environment: scope },
    run: 0,
  });
  const query = useQuery({
    queryKey: ['audit', filters, run],
    queryFn: ({ signal }) => search(filters, signal),
    enabled: missing === null,
    staleTime: Infinity,
    retry: false,
  });
  return (
    <Allowed missing={missing}>
      <form
        className="toolbar form"
        onSubmit={(event) => {
          event.preventDefault();
          const fields = fieldsOf(event.currentTarget);
          setSearch({
            filters: Object.fromEntries(Object.keys(filters).map((name) => [name, fields(name).trim()])) as Filters,
            run: run + 1,
          });
        }}
      >
        <SubjectInput label="Caller" name="principal" placeholder="All" />
        <Select label="Right" name="verb" choices={[['', 'All'], ...verbs]} />
        <NameInput kind="scope" label="Environment or folder" name="environment" placeholder="All" defaultValue={scope} />
        <Select label="Range" name="hours" choices={ranges} defaultValue={filters.hours} />
        <Input label="Until (empty for now)" name="until" type="datetime-local" />
        <Button type="submit" icon={Search}>
          Search
        </Button>
      </form>
      <Loaded query={query}>
        {({ records, totalCount, missingMembers }) => (
          <>
            <div className="section">
              {missingMembers.length > 0 && <Callout tone="warn">{missingMembersNote(missingMembers)}</Callout>}
              {totalCount > records.length && (
                <Callout tone="neutral">
                  These are the newest {formatNumber(recordsMax)} of {counted(totalCount, 'record')}. Narrow the search, or use{' '}
                  <code>env-cli audit export</code>.
                </Callout>
              )}
            </div>
            {records.length === 0 ? (
              <Empty icon={ScrollText} title="No records match" command="env-cli audit search" />
            ) : (
              <Table
                label="Audit records"
                rows={records}
                columns={{
                  Time: ({ time }) => <time className="muted">{times.format(timestampDate(time!))}</time>,
                  Caller: ({ principal, verb }) =>
                    ['deliver', 'repair', 'drift'].includes(verb) && principal === '' ? (
                      <span className="muted">the cluster</span>
                    ) : (
                      <strong>{authorOf(principal)}</strong>
                    ),
                  Event: ({ verb, method, count }) => (
                    <>
                      {verb && <Tag tone={verb === 'reveal' ? 'accent' : 'neutral'}>{verb}</Tag>}
                      <small>
                        {method}
                        {count > 1n && ` × ${formatNumber(count)}`}
                      </small>
                    </>
                  ),
                  Object: (record) => (
                    <>
                      {!['', '*', namespace].includes(record.namespace) && <Tag>{record.namespace}</Tag>}
                      {record.environments.length > 0 && (
                        <code title={record.environments.join(', ')}>{listed(record.environments)}</code>
                      )}
                      {record.variables.length > 0 && (
                        <code className="name" title={record.variables.join(', ')}>
                          {listed(record.variables)}
                        </code>
                      )}
                      {record.object}
                    </>
                  ),
                  Result: ({ outcome, reason }) => (
                    <>
                      <Light tone={outcome === AuditOutcome.ALLOWED ? 'good' : 'bad'}>
                        {capitalized(enumName(AuditOutcome, outcome))}
                      </Light>
                      {reason && <small>{reason}</small>}
                    </>
                  ),
                  From: ({ address, proof }) => address && <small title={proof}>{address}</small>,
                }}
              />
            )}
          </>
        )}
      </Loaded>
    </Allowed>
  );
}
