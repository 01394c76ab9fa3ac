import { flattened, listNote, planClone } from '@env-cli/editing';
import { type ComponentProps, type ReactNode, useState } from 'react';
import { useLocation } from 'wouter';

import { readEnvironments, type Shown } from '../api/environments.ts';
import { type RightCheck, useMissingRight } from '../api/identity.ts';
import { FieldError } from '../api/problem.ts';
import { readTemporaryValues } from '../api/temporary-values.ts';
import { folderOf, isFolder, routeOf } from '../base/place.ts';
import { Checkbox } from '../controls/fields.tsx';
import { NameInput } from '../controls/name-input.tsx';
import { announce } from '../controls/notice.tsx';
import { isOwn, operationsOf, readDefinition, withRevealed } from './definitions.ts';
import { planOfMove } from './move-plan.ts';
import { type Plan, PlanDialog } from './plan-dialog.tsx';

/** The name of an environment that does not exist yet, with the properties of its field. */
export function useNewName(proposed: string): {
  readonly name: string;
  readonly named: string[];
  readonly field: ComponentProps<typeof NameInput>;
} {
  const [typed, setTyped] = useState(proposed);
  const name = typed.trim();
  return {
    name,
    named: isFolder(name) ? [] : [name],
    field: {
      kind: 'environment',
      label: 'Name',
      name: 'environment',
      field: 'environment names',
      placeholder: 'payments/prod',
      hint: 'Lower case. A slash makes a folder.',
      required: true,
      value: typed,
      onChange: ({ target }) => setTyped(target.value),
      onFocus: ({ target }) => target.value === proposed && target.setSelectionRange(proposed.length, proposed.length),
    },
  };
}

/** Returns the home of a new name. It is checked before any secret is revealed for it. */
export async function homeOfNewName(name: string, missing: RightCheck): Promise<string> {
  const lack = isFolder(name) ? 'Add a name after the slash.' : missing('write', name);
  if (lack !== null) throw new FieldError('environment', lack);
  const [present] = await readEnvironments([name]);
  if (present!.modifyRevision > 0n) throw new FieldError('environment', `${name} exists already.`);
  return present!.home;
}

export function CloneDialog({ seen }: { readonly seen: Shown }): ReactNode {
  const [[, navigate], missing] = [useLocation(), useMissingRight()];
  const { name, named, field } = useNewName(folderOf(seen.name));
  const [isFlat, setFlat] = useState(false);
  const variables = [...seen.variables.values()];
  const hasLinks = seen.parents.length > 0 || variables.some(({ template }) => template);
  const plan = async (): Promise<Plan> => {
    const home = await homeOfNewName(name, missing);
    const isCopied = (variable: Parameters<typeof isOwn>[0]): boolean => isFlat || isOwn(variable);
    const copied = variables.filter(isCopied);
    const lack =
      (copied.some(({ value }) => value === undefined) ? missing('reveal', seen.name) : null) ??
      (hasLinks && !isFlat ? missing('reveal', name) : null);
    if (lack !== null) throw new Error(`${lack} The clone would have secrets or links.`);
    const masked = await readDefinition(seen.name);
    if (masked.isEventual) throw new Error(`The leader or the home region of ${seen.name} does not respond. Try again later.`);
    const source = await withRevealed(masked, isCopied);
    const origins = new Set(copied.filter(({ expireTime }) => expireTime).map(({ origin = seen.name }) => origin));
    const temporary = await Promise.all([...origins].map((origin) => readTemporaryValues(origin).catch(() => [])));
    return {
      home,
      operations: operationsOf(planClone(isFlat ? flattened(source) : source, name)),
      origin: `copy of ${seen.name} at revision ${source.modifyRevision}`,
      notes: listNote(
        'These temporary values stay in the clone',
        temporary.flat().map(({ variable }) => variable),
      ),
    };
  };
  return (
    <PlanDialog
      title={`Clone ${seen.name}`}
      action="Clone"
      review="if needed"
      named={named}
      input={[name, isFlat]}
      plan={plan}
      onWritten={() => navigate(routeOf(name))}
    >
      <p>The clone gets the variables, secrets, labels and parents. The audit log records the secrets as revealed to you.</p>
      <NameInput {...field} label="Name of the clone" />
      {hasLinks && (
        <Checkbox
          label="Copy values in place of parents and templates"
          checked={isFlat}
          onChange={({ target }) => setFlat(target.checked)}
        />
      )}
    </PlanDialog>
  );
}

export function MoveDialog({ seen }: { readonly seen: Shown }): ReactNode {
  const [[, navigate], missing] = [useLocation(), useMissingRight()];
  const { name, named, field } = useNewName(seen.name);
  const plan = async (): Promise<Plan> => {
    if ((await homeOfNewName(name, missing)) !== seen.home)
      throw new FieldError('environment', 'This name has another home region. Clone the environment, and then delete it.');
    return await planOfMove(seen, name, missing);
  };
  return (
    <PlanDialog
      title={`Rename or move ${seen.name}`}
      action="Move"
      review="first"
      named={[seen.name, ...named]}
      input={name}
      plan={plan}
      onWritten={() => {
        navigate(routeOf(name));
        announce(`${seen.name} is now ${name}.`);
      }}
    >
      <p>
        Programs must use the new name. The history stays with the old one. The audit log records the secrets as revealed to you.
      </p>
      <NameInput {...field} label="New name" />
    </PlanDialog>
  );
}
