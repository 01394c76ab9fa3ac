import { create } from '@bufbuild/protobuf';
import { proposeSchema, schemaNameOf } from '@env-cli/editing';
import { type Policy, PolicySchema, VariableType } from '@env-cli/wire/messages';
import { Pencil, Plus, Trash2 } from 'lucide-react';
import type { ReactNode } from 'react';

import { api } from '../api/clients.ts';
import { readEnvironments, useFolder } from '../api/environments.ts';
import { type RightCheck, useMissingRight } from '../api/identity.ts';
import { FieldError } from '../api/problem.ts';
import { queries } from '../api/queries.ts';
import { folderOf, isFolder, namespace } from '../base/place.ts';
import { Button } from '../controls/button.tsx';
import { Dialog, openDialog, showFailure } from '../controls/dialog.tsx';
import { NameInput } from '../controls/name-input.tsx';
import { announce } from '../controls/notice.tsx';
import { typeName } from '../values/difference.tsx';
import { SchemaDialog } from './schema-dialog.tsx';

/** A right for a part of a folder is not enough. Each role with `grant` also has `reveal`. */
export const missingFor = (missing: RightCheck, scope: string): string | null =>
  missing('grant', isFolder(scope) ? `${scope}*` : scope);

async function openProposal(name: string, missing: RightCheck): Promise<void> {
  const { variables, parents, modifyRevision } = (await readEnvironments([name]))[0]!;
  if (modifyRevision === 0n) throw new FieldError('names', 'This environment does not exist.');
  const seen = [...variables.values()].map((each) => ({
    ...each,
    value: each.value ?? null,
    type: each.type ? typeName(each.type) : null,
  }));
  const {
    scope,
    partial,
    variables: rules,
  } = proposeSchema({ name, parents, variables: seen }, missingFor(missing, folderOf(name)) ? name : undefined);
  const value = {
    partial: [...partial],
    variables: Object.entries(rules).map(([variable, { type = 'unspecified', ...rule }]) => ({
      ...rule,
      name: variable,
      type: VariableType[type.toUpperCase() as keyof typeof VariableType],
    })),
  };
  openDialog(
    <SchemaDialog isNew policy={create(PolicySchema, { name: schemaNameOf(scope), scope, kind: { case: 'schema', value } })} />,
  );
}

export function NewSchemaButton({ scope }: { readonly scope: string }): ReactNode {
  const missing = useMissingRight();
  const start = (): void => {
    if (isFolder(scope)) openDialog(<SourceDialog folder={scope} />);
    else openProposal(scope, missing).catch((error: unknown) => showFailure('New schema', error));
  };
  return (
    <Button look="small" icon={Plus} blocked={missing('grant', scope)} onClick={start}>
      New schema
    </Button>
  );
}

function SourceDialog({ folder }: { readonly folder: string }): ReactNode {
  const [missing, { environments }] = [useMissingRight(), useFolder(folder)];
  return (
    <Dialog title="New schema" action="Propose rules" onSubmit={(form) => openProposal(form('names').trim(), missing)}>
      <NameInput
        kind="environment"
        label="Start from the environment"
        name="names"
        required
        defaultValue={environments.at(-1) ?? folder}
        hint="Each of its variables gets a rule. No value is copied."
      />
    </Dialog>
  );
}

export function SchemaButtons({ policy }: { readonly policy: Policy }): ReactNode {
  const { name, scope } = policy;
  const blocked = missingFor(useMissingRight(), scope);
  const remove = async (): Promise<void> => {
    await api.policies.delete({ namespace, name });
    announce(`The schema ${name} was deleted.`);
    await queries.invalidateQueries({ queryKey: ['links'] });
  };
  const confirmation = (
    <Dialog title={`Delete the schema ${name}`} action="Delete schema" isDangerous onSubmit={remove}>
      <p>Its rules no longer check writes to {scope || 'all environments'}. No value changes.</p>
    </Dialog>
  );
  return (
    <>
      <Button
        look="small"
        icon={Pencil}
        aria-label={`Change ${name}`}
        blocked={blocked}
        onClick={() => openDialog(<SchemaDialog policy={policy} isNew={false} />)}
      >
        Change
      </Button>
      <Button look="small" icon={Trash2} aria-label={`Delete ${name}`} blocked={blocked} onClick={() => openDialog(confirmation)}>
        Delete
      </Button>
    </>
  );
}
