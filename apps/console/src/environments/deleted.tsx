import { listNote, parseReason, partialUndelete, planClone } from '@env-cli/editing';
import { type Change, ChangeKind, View } from '@env-cli/wire/messages';
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { Trash2 } from 'lucide-react';
import type { ReactNode } from 'react';
import { Link, useLocation } from 'wouter';

import { api } from '../api/clients.ts';
import { listNames } from '../api/environments.ts';
import { firstPages } from '../api/findings.ts';
import { useMissingRight } from '../api/identity.ts';
import { obstacleOf, usePreview } from '../api/preview.ts';
import { slowPollMs, usePages } from '../api/queries.ts';
import { read, type ReadSource } from '../api/read.ts';
import { type OperationInit, write } from '../api/write.ts';
import { namespace, routeOf } from '../base/place.ts';
import { authorOf, counted } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Dialog, openDialog } from '../controls/dialog.tsx';
import { EnvironmentLink } from '../controls/environment-link.tsx';
import type { FormFields } from '../controls/fields.tsx';
import { Age } from '../controls/labels.tsx';
import { announce } from '../controls/notice.tsx';
import { Section, Table } from '../controls/page.tsx';
import { Empty, Loaded, More, Warnings } from '../controls/states.tsx';
import { Effects } from '../editing/effects.tsx';
import { useApproval } from '../requests/approval.tsx';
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
          Actions: ({ name, modifyRevision }) => <Whereabouts key={modifyRevision} name={name} />,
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

/** A moved environment is not lost, so its row leads to the new name. */
function Whereabouts({ name }: { readonly name: string }): ReactNode {
  const { data, isPending } = useDeletion(name);
  return !isPending && (data?.movedTo ? <MovedTo name={data.movedTo} /> : <RestoreButton name={name} look="small" />);
}

export function MovedTo({ name }: { readonly name: string }): ReactNode {
  return (
    <span>
      Moved to <EnvironmentLink name={name} />
    </span>
  );
}

export function RestoreButton({ name, look }: { readonly name: string; readonly look: 'small' | 'filled' | 'plain' }): ReactNode {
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

const isMove = ({ reason, environment }: Change): boolean => parseReason(reason).movedFrom === environment;
const namesPerPage = 1000;

/** The environment that the revision of a move has created. Undefined if the user cannot list it. */
async function createdAt(revision: bigint, home: string): Promise<string | undefined> {
  const listing = { namespace, namesOnly: true, pageSize: namesPerPage };
  const pages = await firstPages((pageToken) =>
    read((options, call) => api.environments.list({ ...listing, pageToken, options: { ...options, revision } }, call), home),
  ).catch(() => []);
  return pages.flatMap(({ environments }) => environments).find(({ createRevision }) => createRevision === revision)?.name;
}

/** The last change of an environment if it is a deletion, or else null. */
export function useDeletion(
  name: string,
): UseQueryResult<(Change & ReadSource & { readonly movedTo: string | undefined }) | null> {
  return useQuery({
    queryKey: ['deletion', name],
    refetchOnWindowFocus: false,
    queryFn: async () => {
      const { changes, home, isEventual } = await read((options, call) =>
        api.environments.history({ namespace, name, pageSize: 1, options }, call),
      );
      const [last] = changes;
      if (last?.kind !== ChangeKind.DELETED) return null;
      return { ...last, home, isEventual, movedTo: isMove(last) ? await createdAt(last.revision, home) : undefined };
    },
  });
}

function RestoreDialog({ name }: { readonly name: string }): ReactNode {
  const [[, navigate], query] = [useLocation(), useDeletion(name)];
  const { isRequest, isEmergency, action, reasonField } = useApproval([name])();
  const noReveal = useMissingRight()('reveal', name);
  const variables = query.data?.variables.flatMap(({ before }) => before ?? []) ?? [];
  const partial = partialUndelete(variables);
  const operationsAt = async (revision: bigint): Promise<OperationInit[]> => {
    if (partial === null) return [{ environment: name, action: { case: 'restore', value: { revision } } }];
    const { kept } = partial;
    const state = await readDefinition(name, { revision, variables: kept, view: kept.length > 0 ? View.FULL : View.MASKED });
    return operationsOf(planClone({ ...state, variables: state.variables.filter((each) => kept.includes(each.name)) }, name));
  };
  const { data } = query;
  // A partial restore reveals secrets, which must wait for the decision of the user.
  const preview = usePreview(
    `undelete ${name} ${data?.revision}`,
    data && partial === null ? async () => ({ operations: await operationsAt(data.revision - 1n), home: data.home }) : null,
    { warningsOnly: true },
  );
  const submit = async (fields: FormFields): Promise<void> => {
    const { revision, home } = query.data!;
    await write({
      operations: await operationsAt(revision - 1n),
      conditions: [{ environment: name, demand: { case: 'exists', value: false } }],
      reason: fields('reason') || `undo of the deletion at revision ${revision}`,
      home,
      isRequest,
      isEmergency,
    });
    if (isRequest) return;
    navigate(routeOf(name));
    announce(`Restored ${name}.`);
  };
  const notesOf = (deletion: Change): string[] => [
    ...(isMove(deletion) ? ['It was moved to another name. A restore makes a second environment.'] : []),
    ...listNote('These variables are redacted, and do not return', partial?.omitted ?? []),
    ...listNote(
      'These link grants do not return',
      // A preview has its own warning on them.
      preview.isLoading || preview.result
        ? []
        : (deletion.linksBefore?.grants.map(({ scope }) => scope || 'all environments') ?? []),
    ),
    ...expiryNotes(deletion.labelsBefore),
  ];
  return (
    <Dialog
      title={`Restore ${name}`}
      action={action('Restore')}
      blocked={query.data ? (partial?.kept.length ? noReveal : obstacleOf(preview)) : 'The deletion is not known.'}
      onSubmit={submit}
    >
      <Loaded query={query} rows={2}>
        {(deletion) =>
          deletion === null ? (
            <p>It exists again, or its history was compacted.</p>
          ) : (
            <>
              <p>It returns as it was before its deletion, when it had {counted(variables.length, 'variable')}.</p>
              <Warnings of={notesOf(deletion)} />
            </>
          )
        }
      </Loaded>
      <Effects preview={{ ...preview, canFreeze: false }} named={[name]} />
      {reasonField()}
    </Dialog>
  );
}
