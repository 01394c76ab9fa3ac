import type { Conflict } from '@env-cli/wire/messages';
import { useQuery } from '@tanstack/react-query';
import { CircleCheck } from 'lucide-react';
import { type ReactNode, useState } from 'react';
import { Link } from 'wouter';

import { api } from '../api/clients.ts';
import { useMissingRight } from '../api/identity.ts';
import { problemOf } from '../api/problem.ts';
import { pollMs, queries, usePages } from '../api/queries.ts';
import { namespace, routeOf } from '../base/place.ts';
import { authorOf, counted } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Dialog, openDialog } from '../controls/dialog.tsx';
import { Checkbox, type FormFields, Input } from '../controls/fields.tsx';
import { Age, Tag } from '../controls/labels.tsx';
import { announce } from '../controls/notice.tsx';
import { Table } from '../controls/page.tsx';
import { Callout, Empty, Loaded, More } from '../controls/states.tsx';
import { DifferenceList } from '../values/difference-list.tsx';

const queryKey = ['conflicts'];

export function Conflicts(): ReactNode {
  const missing = useMissingRight();
  const query = usePages(queryKey, (pageToken) => api.regions.listConflicts({ namespace, pageToken }), {
    pollMs,
    isEmpty: ({ conflicts }) => conflicts.length === 0,
  });
  const rows = query.pages.flatMap((page) => page.conflicts);
  const { otherRegions = [], unreachedRegions = [] } = query.pages.at(-1) ?? {};
  return (
    <Loaded query={query}>
      {() => (
        <>
          <div className="section">
            {otherRegions.length > 0 && (
              <Callout tone="warn">Further conflicts are in {otherRegions.join(', ')}. Open the console there.</Callout>
            )}
            {unreachedRegions.length > 0 && <Callout tone="warn">No response from {unreachedRegions.join(', ')}.</Callout>}
          </div>
          {rows.length === 0 && !query.hasNextPage ? (
            <Empty
              icon={CircleCheck}
              title="No conflicts in this region"
              detail="A write that loses against another region stays here until you decide."
            />
          ) : (
            <Table
              label="Conflicts"
              rows={rows}
              keyOf={({ name, revision }) => `${name} ${revision}`}
              columns={{
                Environment: ({ name }) => (
                  <Link className="name" href={routeOf(name)}>
                    {name}
                  </Link>
                ),
                'Lost write': ({ deleted, variables }) =>
                  deleted ? (
                    <Tag tone="bad">deletion</Tag>
                  ) : variables.length === 0 ? (
                    'The whole state'
                  ) : (
                    <code>{variables.join(', ')}</code>
                  ),
                Author: ({ principal, origin }) => `${authorOf(principal)} in ${origin}`,
                Time: ({ time }) => <Age time={time} />,
                Actions: (conflict) => (
                  <>
                    <Button look="small" onClick={() => openDialog(<TakeDialog conflict={conflict} />)}>
                      Review
                    </Button>
                    <Button
                      look="small"
                      blocked={missing('write', conflict.name)}
                      onClick={() => openDialog(<DismissDialog conflict={conflict} />)}
                    >
                      Dismiss
                    </Button>
                  </>
                ),
              }}
            />
          )}
          <More query={query} />
        </>
      )}
    </Loaded>
  );
}

function TakeDialog({ conflict: { name, revision, deleted } }: { readonly conflict: Conflict }): ReactNode {
  const id = { name, revision };
  const query = useQuery({
    queryKey: ['conflict', name, String(revision)],
    queryFn: () => api.regions.getConflict({ namespace, id }),
    staleTime: Infinity,
  });
  const [omitted, omit] = useState<readonly string[]>([]);
  const chosen = query.data?.variables.map((each) => each.name).filter((each) => !omitted.includes(each)) ?? [];
  const isWhole = omitted.length === 0;
  const submit = async (fields: FormFields): Promise<void> => {
    try {
      await api.regions.takeConflict({
        namespace,
        id,
        variables: isWhole ? [] : chosen,
        reason: fields('reason'),
        presentRevision: query.data!.presentRevision,
      });
    } catch (error) {
      if (problemOf(error).reason !== 'CONDITION_FAILED') throw error;
      await query.refetch();
      throw new Error('The environment has changed, and nothing was written. Review the new differences.', { cause: error });
    }
    announce(`Resolved the conflict of ${name}.`);
    await queries.invalidateQueries({ queryKey });
  };
  const blocked =
    useMissingRight()('write', name) ?? (query.isSuccess && (isWhole || chosen.length > 0) ? null : 'Choose at least one value.');
  const choice = (variable: string): ReactNode =>
    deleted ? null : (
      <Checkbox
        label={variable}
        checked={!omitted.includes(variable)}
        onChange={({ target }) => omit(target.checked ? omitted.filter((each) => each !== variable) : [...omitted, variable])}
      />
    );
  return (
    <Dialog
      title={`Conflict in ${name}`}
      isWide
      isDangerous={deleted}
      action={deleted ? 'Delete the environment' : isWhole ? 'Take the lost write' : `Take ${counted(chosen.length, 'value')}`}
      blocked={blocked}
      onSubmit={submit}
    >
      <p className="muted">
        Lines with - are the present values, and lines with + the lost ones. Lost values that you do not take are deleted.
      </p>
      <Loaded query={query} rows={2}>
        {(differences) => (
          <div className="change">
            <DifferenceList differences={differences} isComparison nameOf={choice} />
          </div>
        )}
      </Loaded>
      <Input label="Reason" name="reason" />
    </Dialog>
  );
}

function DismissDialog({ conflict: { name, revision } }: { readonly conflict: Conflict }): ReactNode {
  const submit = async (): Promise<void> => {
    await api.regions.dismissConflicts({ namespace, ids: [{ name, revision }] });
    await queries.invalidateQueries({ queryKey });
  };
  return (
    <Dialog title={`Dismiss the conflict of ${name}?`} action="Dismiss" isDangerous onSubmit={submit}>
      <p>The present values stay, and the lost ones are deleted.</p>
    </Dialog>
  );
}
