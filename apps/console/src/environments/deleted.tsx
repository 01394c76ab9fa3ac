import { listNote, partialUndelete, planClone } from '@env-cli/editing';
import { type Change, ChangeKind, View } from '@env-cli/wire/messages';
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { Trash2 } from 'lucide-react';
import type { ReactNode } from 'react';
import { Link, useLocation } from 'wouter';

import { api } from '../api/clients.ts';
import { listNames } from '../api/environments.ts';
import { useMissingRight } from '../api/identity.ts';
import { requestAction, useNeedsRequest } from '../api/protections.ts';
import { slowPollMs, usePages } from '../api/queries.ts';
import { read, type ReadSource } from '../api/read.ts';
import { type OperationInit, write } from '../api/write.ts';
import { namespace, routeOf } from '../base/place.ts';
import { authorOf, counted } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Dialog, openDialog } from '../controls/dialog.tsx';
import { type FormFields, Input } from '../controls/fields.tsx';
import { Age } from '../controls/labels.tsx';
import { announce } from '../controls/notice.tsx';
import { Section, Table } from '../controls/page.tsx';
import { Callout, Empty, Loaded, More } from '../controls/states.tsx';
import { operationsOf, readDefinition } from './definitions.ts';
import { expiryNotes } from './move-plan.ts';

/** The deleted environments in and below a folder. With `isAside`, it shows nothing if there are none. */
export function RecentlyDeleted({ prefix, isAside = false }: { readonly prefix: string; readonly isAside?: boolean }): ReactNode {
  const query = usePages(['folder', prefix, 'deleted'], (token) => listNames({ prefix, deleted: true }, token), {
    enabled: useMissingRight()('read', prefix) === null,
    pollMs: slowPollMs,
    isEmpty: ({ environments }) => environments.length === 0,
  });
  const rows = query.pages.flatMap(({ environments }) => environments);
  const table = (
    <>
      <Table
        label="Deleted environments"
        rows={rows}
        keyOf={({ name }) => name}
        columns={{
          Environment: ({ name }) => (
            <Link className="name" href={routeOf(name, { tab: 'history' })}>
              {name}
            </Link>
          ),
          Deleted: ({ deletion }) => <Age time={deletion?.time} />,
          By: ({ deletion }) => authorOf(deletion?.principal ?? ''),
          Actions: ({ name }) => <RestoreButton name={name} look="small" />,
        }}
      />
      <More query={query} />
    </>
  );
  if (isAside) return rows.length > 0 && <Section title="Recently deleted">{table}</Section>;
  const none = (
    <Empty icon={Trash2} title="No deleted environments" detail="You can restore one until the history is compacted." />
  );
  return <Loaded query={query}>{() => (rows.length > 0 || query.hasNextPage ? table : none)}</Loaded>;
}

export function RestoreButton({ name, look }: { readonly name: string; readonly look: 'small' | 'filled' }): ReactNode {
  return (
    <Button
      look={look}
      aria-label={`Restore ${name}`}
      blocked={useMissingRight()('write', name)}
      onClick={() => openDialog(<RestoreDialog name={name} />)}
    >
      Restore
    </Button>
  );
}

/** The last change of an environment if it is a deletion, or else null. */
export function useDeletion(name: string): UseQueryResult<(Change & ReadSource) | null> {
  return useQuery({
    queryKey: ['deletion', name],
    queryFn: async () => {
      const { changes, home, isEventual } = await read((options, call) =>
        api.environments.history({ namespace, name, pageSize: 1, options }, call),
      );
      return changes[0]?.kind === ChangeKind.DELETED ? { ...changes[0], home, isEventual } : null;
    },
  });
}

function RestoreDialog({ name }: { readonly name: string }): ReactNode {
  const [[, navigate], query, isRequest] = [useLocation(), useDeletion(name), useNeedsRequest([name])()];
  const noReveal = useMissingRight()('reveal', name);
  const variables = query.data?.variables.flatMap(({ before }) => before ?? []) ?? [];
  const partial = partialUndelete(variables);
  const operationsAt = async (revision: bigint): Promise<OperationInit[]> => {
    if (partial === null) return [{ environment: name, action: { case: 'restore', value: { revision } } }];
    const { kept } = partial;
    const state = await readDefinition(name, { revision, variables: kept, view: kept.length > 0 ? View.FULL : View.MASKED });
    return operationsOf(planClone({ ...state, variables: state.variables.filter((each) => kept.includes(each.name)) }, name));
  };
  const submit = async (fields: FormFields): Promise<void> => {
    const { revision, home } = query.data!;
    await write({
      operations: await operationsAt(revision - 1n),
      conditions: [{ environment: name, demand: { case: 'exists', value: false } }],
      reason: fields('reason') || `undo of the deletion at revision ${revision}`,
      home,
      isRequest,
    });
    if (isRequest) return;
    navigate(routeOf(name));
    announce(`Restored ${name}.`);
  };
  const notesOf = ({ linksBefore, labelsBefore, reason }: Change): string[] => [
    ...(reason.includes(`moved from ${name}`) ? ['It was moved to another name. A restore makes a second environment.'] : []),
    ...listNote('These variables are redacted, and do not return', partial?.omitted ?? []),
    ...listNote('These link grants do not return', linksBefore?.grants.map(({ scope }) => scope || 'all environments') ?? []),
    ...expiryNotes(labelsBefore),
  ];
  return (
    <Dialog
      title={`Restore ${name}`}
      action={isRequest ? requestAction : 'Restore'}
      blocked={query.data ? (partial?.kept.length ? noReveal : null) : 'The deletion is not known.'}
      onSubmit={submit}
    >
      <Loaded query={query} rows={2}>
        {(deletion) =>
          deletion === null ? (
            <p>It exists again, or its history was compacted.</p>
          ) : (
            <>
              <p>It returns as it was before its deletion, when it had {counted(variables.length, 'variable')}.</p>
              {notesOf(deletion).map((note) => (
                <Callout key={note} tone="warn">
                  {note}
                </Callout>
              ))}
            </>
          )
        }
      </Loaded>
      <Input label="Reason" name="reason" />
    </Dialog>
  );
}
