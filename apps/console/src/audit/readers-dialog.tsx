import { type Timestamp, timestampFromMs, timestampMs } from '@bufbuild/protobuf/wkt';
import type { AuditRecord } from '@env-cli/wire/messages';
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';

import { readEnvironments } from '../api/environments.ts';
import { useMissingRight } from '../api/identity.ts';
import { namespace } from '../base/place.ts';
import { authorOf, formatNumber } from '../base/wording.ts';
import { Dialog } from '../controls/dialog.tsx';
import { Select } from '../controls/fields.tsx';
import { Age, Tag } from '../controls/labels.tsx';
import { Table } from '../controls/page.tsx';
import { Callout, Loaded } from '../controls/states.tsx';
import { useOwnRegion } from '../regions/region-status.tsx';
import { hourMs, missingMembersNote, ranges, searchAudit } from './audit-search.ts';

const readersMax = 1000;

interface Secret {
  readonly environment: string;
  readonly variable: string;
}

/** The reads of one caller in one way. */
interface Reader {
  readonly principal: string;
  readonly way: string;
  readonly count: bigint;
  readonly last: Timestamp;
  readonly address: string;
  /** The newest revision that it has read. 0 for a read through a dependent. */
  readonly revision: bigint;
}

function wayOf({ object, variables }: AuditRecord): string {
  if (object === 'through') return 'through a dependent';
  return object || (variables.length > 0 ? 'by its name' : 'with the whole environment');
}

async function findReaders({ environment, variable }: Secret, hours: number, isAuditor: boolean, signal: AbortSignal) {
  const readers = new Map<string, Reader>();
  let isCut = false;
  const add = (record: AuditRecord): void => {
    const { principal, variables, address, revision, count, until } = record;
    if (record.reason !== '' || (variables.length > 0 && !variables.includes(variable))) return;
    const way = wayOf(record);
    const known = readers.get(`${principal} ${way}`);
    if (known === undefined && readers.size === readersMax) isCut = true;
    else
      readers.set(`${principal} ${way}`, {
        principal,
        way,
        address,
        last: until!,
        count: count + (known?.count ?? 0n),
        revision: known !== undefined && known.revision > revision ? known.revision : revision,
      });
  };
  const request = { namespace, environment, since: timestampFromMs(Date.now() - hours * hourMs) };
  const [[present], missingMembers] = await Promise.all([
    readEnvironments([environment]),
    searchAudit({ ...request, ...(isAuditor ? { verb: 'reveal' } : { readers: true }) }, signal, (records) =>
      records.forEach(add),
    ),
  ]);
  return {
    readers: [...readers.values()].toSorted((one, other) => timestampMs(other.last) - timestampMs(one.last)),
    changed: present!.variables.get(variable)?.modifyRevision ?? 0n,
    missingMembers,
    isCut,
  };
}

/** The callers that have received a secret, from the audit log. */
export function ReadersDialog({ environment, variable }: Secret): ReactNode {
  const [missing, region] = [useMissingRight(), useOwnRegion()];
  const [hours, setHours] = useState(168);
  const isMaintainer = missing('grant', environment) === null;
  const isAllowed = isMaintainer || missing('audit') === null;
  const query = useQuery({
    queryKey: ['readers', environment, variable, hours],
    queryFn: ({ signal }) => findReaders({ environment, variable }, hours, !isMaintainer, signal),
    enabled: isAllowed,
    staleTime: Infinity,
    retry: false,
  });
  return (
    <Dialog title={`Who read ${variable} of ${environment}`} isWide>
      {isAllowed ? (
        <>
          <Select label="In the last" choices={ranges} value={hours} onChange={({ target }) => setHours(Number(target.value))} />
          <Loaded query={query} rows={3}>
            {({ readers, changed, missingMembers, isCut }) => (
              <>
                {missingMembers.length > 0 && <Callout tone="warn">{missingMembersNote(missingMembers)}</Callout>}
                {isCut && (
                  <Callout tone="warn">These are only the first {formatNumber(readersMax)} readers. Shorten the range.</Callout>
                )}
                {readers.length === 0 ? (
                  <p>The audit log has no read in this time.</p>
                ) : (
                  <Table
                    label="Readers"
                    rows={readers}
                    columns={{
                      Caller: ({ principal }) => <strong>{authorOf(principal)}</strong>,
                      Read: ({ way, revision }) => (
                        <>
                          {way}
                          {revision > 0n && revision < changed && <Tag>before its last change</Tag>}
                        </>
                      ),
                      Times: ({ count }) => formatNumber(count),
                      Last: ({ last }) => <Age time={last} />,
                      From: ({ address }) => <small>{address}</small>,
                    }}
                  />
                )}
                <small>
                  A read through a dependent can concern another secret of this environment. Mirrors are listed among the uses.
                  {region && ` Other regions than ${region} have their own audit logs.`}
                </small>
              </>
            )}
          </Loaded>
        </>
      ) : (
        <Callout tone="neutral">You need the role maintainer for {environment}, or the role auditor.</Callout>
      )}
    </Dialog>
  );
}
