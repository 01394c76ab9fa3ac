import { compareStages } from '@env-cli/editing';
import { ChevronsRight, Columns3, FolderPlus } from 'lucide-react';
import type { ReactNode } from 'react';

import { Grants } from '../access/grants.tsx';
import { readEnvironments, useEnvironments, useFolder } from '../api/environments.ts';
import { useMissingRight } from '../api/identity.ts';
import { AuditLog } from '../audit/audit-log.tsx';
import { folderOf, useParameter } from '../base/place.ts';
import { useStore } from '../base/store.ts';
import { Checks } from '../checks/checks.tsx';
import { Button } from '../controls/button.tsx';
import { Dialog, openDialog } from '../controls/dialog.tsx';
import { Checkbox, type FormFields } from '../controls/fields.tsx';
import { NameInput } from '../controls/name-input.tsx';
import { Page, Path } from '../controls/page.tsx';
import { Allowed, Loaded, Skeleton } from '../controls/states.tsx';
import { ImportButton } from '../editing/import-dialog.tsx';
import { environmentsOf, pending } from '../editing/pending.ts';
import { PromotionDialog } from '../promotion/promotion-dialog.tsx';
import { Protections } from '../requests/protections.tsx';
import { AddVariableButton, VariablesView } from '../variables/variables-view.tsx';
import { RecentlyDeleted } from './deleted.tsx';
import { CreateDialog } from './environment-dialogs.tsx';
import { FolderList } from './folder-list.tsx';

const columnsMax = 8;

export function FolderPage({ prefix }: { readonly prefix: string }): ReactNode {
  const [folder, missing, changes] = [useFolder(prefix), useMissingRight(), useStore(pending)];
  const [chosen, choose] = useParameter('columns');
  const drafts = environmentsOf(changes.values()).filter((name) => folderOf(name) === prefix);
  const readable = [...new Set([...folder.environments, ...drafts])]
    .filter((name) => missing('read', name) === null)
    .toSorted(compareStages);
  const columns = (chosen === '' ? readable : [...new Set(chosen.split(','))]).slice(0, columnsMax);
  const query = useEnvironments(columns);
  const list = {
    Environments: (
      <Allowed missing={missing('list', prefix)}>
        <FolderList prefix={prefix} folder={folder} />
      </Allowed>
    ),
  };
  const matrix = columns.length > 0 && {
    Compare: (
      <Loaded query={query}>
        {(shown) => (shown.length === 0 ? <Skeleton /> : <VariablesView environments={shown} isMatrix />)}
      </Loaded>
    ),
  };
  const checks = {
    Checks: (
      <Allowed missing={missing('read', prefix)}>
        <Checks scope={prefix} />
      </Allowed>
    ),
  };
  const deleted = {
    'Recently deleted': (
      <Allowed missing={missing('read', prefix)}>
        <RecentlyDeleted prefix={prefix} />
      </Allowed>
    ),
  };
  const tabs =
    prefix === ''
      ? { ...list, ...matrix, ...checks, ...deleted }
      : {
          ...matrix,
          ...list,
          ...checks,
          Access: (
            <>
              <Protections scope={prefix} />
              <Grants scope={prefix} />
            </>
          ),
          Audit: <AuditLog scope={prefix} />,
          ...deleted,
        };
  const [tab] = useParameter('tab');
  const isCompared = matrix !== false && (tab === 'compare' || (tab === '' && prefix !== ''));
  return (
    <Page
      title={prefix || 'Environments'}
      heading={prefix === '' ? 'Environments' : <Path name={prefix} />}
      actions={
        <>
          {isCompared && (
            <Button
              icon={Columns3}
              onClick={() => openDialog(<ColumnsDialog offered={readable} columns={columns} onChoose={choose} />)}
            >
              Columns
            </Button>
          )}
          {isCompared && columns.length > 1 && (
            <Button icon={ChevronsRight} onClick={() => openDialog(<PromotionDialog names={columns} />)}>
              Promote
            </Button>
          )}
          <Button icon={FolderPlus} blocked={missing('write', prefix)} onClick={() => openDialog(<CreateDialog name={prefix} />)}>
            New environment
          </Button>
          <ImportButton place={prefix} />
          {isCompared && Boolean(query.data?.length) && <AddVariableButton environments={query.data!} />}
        </>
      }
      tabs={tabs}
    />
  );
}

function ColumnsDialog({
  offered,
  columns,
  onChoose,
}: {
  readonly offered: readonly string[];
  readonly columns: readonly string[];
  readonly onChoose: (list: string) => void;
}): ReactNode {
  const all = [...new Set([...offered, ...columns])];
  const submit = async (fields: FormFields): Promise<void> => {
    const names = [...all.filter((name) => fields(`show ${name}`) !== ''), fields('other').trim()].filter(Boolean);
    if (names.length === 0 || names.length > columnsMax) throw new Error(`Choose 1 to ${columnsMax} environments.`);
    // A wrong name is refused here, where the user can correct it.
    await readEnvironments([...new Set(names)]);
    onChoose(names.join(','));
  };
  return (
    <Dialog title="Columns" action="Compare" onSubmit={submit}>
      <div className="stack tight">
        {all.map((name) => (
          <Checkbox key={name} name={`show ${name}`} label={name} defaultChecked={columns.includes(name)} />
        ))}
      </div>
      <NameInput kind="environment" label="Another environment" name="other" field="names" placeholder="checkout/prod" />
    </Dialog>
  );
}
