import type { LinkGrant } from '@env-cli/wire/messages';
import { type ReactNode, useState } from 'react';

import { readEnvironments, type Shown } from '../api/environments.ts';
import { obstacleOf, usePreview } from '../api/preview.ts';
import { requestAction, useNeedsRequest } from '../api/protections.ts';
import { type ActionInit, writeIfUnchanged } from '../api/write.ts';
import { folderOf } from '../base/place.ts';
import { Dialog, staysOpen } from '../controls/dialog.tsx';
import { type FormFields, Input, namesIn } from '../controls/fields.tsx';
import { announce } from '../controls/notice.tsx';
import { Effects } from '../editing/effects.tsx';
import { DifferenceList } from '../values/difference-list.tsx';

interface LinkDialogProps {
  readonly title: string;
  readonly seen: Shown;
  readonly action: ActionInit;
  /** A revocation has no input, so it starts with the review. It needs no request. */
  readonly isRevocation?: boolean;
  readonly children?: ReactNode;
}

/** Shows the effect of a change of links, and writes it in a second step. */
function LinkDialog({ title, seen, action, isRevocation = false, children }: LinkDialogProps): ReactNode {
  const { name, home } = seen;
  const key = JSON.stringify([name, action]);
  const [reviewed, setReviewed] = useState(isRevocation ? key : '');
  const isReviewed = reviewed === key;
  const preview = usePreview(key, isReviewed ? () => ({ operations: [{ environment: name, action }], home }) : null);
  const isRequest = useNeedsRequest([name])() && !isRevocation;
  const own = preview.result?.changes.find(({ environment }) => environment === name);
  const submit = async (fields: FormFields): Promise<unknown> => {
    setReviewed(key);
    if (!isReviewed) return staysOpen;
    // A change of a variable in the meantime is no conflict.
    const [present] = await readEnvironments([name]);
    const [before, now] = [seen, present!].map(({ parents, grants }) => JSON.stringify([parents, grants]));
    if (before !== now) throw new Error('Another write has changed the links. Open this dialog again.');
    await writeIfUnchanged(present!, [action], fields('reason'), { freezes: preview.freezes, isRequest });
    return isRequest || announce(`Saved the links of ${name}.`);
  };
  const saveAction = isRequest ? requestAction : 'Save';
  return (
    <Dialog
      title={title}
      isWide
      isDangerous={isRevocation}
      action={isRevocation ? 'Revoke' : isReviewed ? saveAction : 'Review'}
      blocked={obstacleOf(preview)}
      onSubmit={submit}
    >
      {children}
      <Input label="Reason" name="reason" />
      {preview.result && (
        <div className="change">
          {own ? <DifferenceList differences={own} /> : <p className="change-head muted">Nothing changes.</p>}
        </div>
      )}
      <Effects preview={preview} named={[name]} />
    </Dialog>
  );
}

export const parentsField = {
  label: 'Parents',
  className: 'mono',
  hint: 'Separated by commas. A later parent wins. Each needs a link grant for this environment.',
};

export function ParentsDialog({ seen }: { readonly seen: Shown }): ReactNode {
  const [list, setList] = useState(seen.parents.join(', '));
  return (
    <LinkDialog title={`Parents of ${seen.name}`} seen={seen} action={{ case: 'setParents', value: { parents: namesIn(list) } }}>
      <Input {...parentsField} value={list} onChange={({ target }) => setList(target.value)} />
    </LinkDialog>
  );
}

/** Without `grant`, it adds one. */
export function LinkGrantDialog({ seen, grant }: { readonly seen: Shown; readonly grant?: LinkGrant }): ReactNode {
  const [scope, setScope] = useState(grant?.scope ?? folderOf(seen.name));
  const [list, setList] = useState(grant?.variables.join(', ') ?? '');
  const give = [{ scope: scope.trim(), variables: namesIn(list) }];
  const revoke = grant === undefined || grant.scope === scope.trim() ? [] : [grant.scope];
  return (
    <LinkDialog title={`Link grant of ${seen.name}`} seen={seen} action={{ case: 'linkGrants', value: { give, revoke } }}>
      <Input
        label="Dependents"
        className="mono"
        placeholder="All environments"
        hint="An environment, or a folder that ends with /. Users with the right reveal there can get the granted secrets."
        value={scope}
        onChange={({ target }) => setScope(target.value)}
      />
      <Input
        label="Variables"
        className="mono"
        placeholder="All variables"
        hint="Separated by commas. A parent must grant all variables."
        value={list}
        onChange={({ target }) => setList(target.value)}
      />
    </LinkDialog>
  );
}

export function RevokeLinkDialog({ seen, grant: { scope } }: { readonly seen: Shown; readonly grant: LinkGrant }): ReactNode {
  return (
    <LinkDialog
      title="Revoke this link grant?"
      seen={seen}
      action={{ case: 'linkGrants', value: { revoke: [scope] } }}
      isRevocation
    >
      <p>Dependents that need it are frozen. They keep the values that they have, also secrets, and get no later ones.</p>
    </LinkDialog>
  );
}
