import { contentOf, type Edit, hasContent, startOf } from '@env-cli/editing';
import {
  ArrowRightToLine,
  Copy,
  Eye,
  EyeOff,
  History,
  ListTree,
  Lock,
  LockOpen,
  Network,
  Pencil,
  Plus,
  SlidersHorizontal,
  Trash2,
  Undo2,
} from 'lucide-react';

import type { RightCheck } from '../api/identity.ts';
import { routeOf } from '../base/place.ts';
import { copyToClipboard } from '../controls/command.tsx';
import { openDialog, showFailure } from '../controls/dialog.tsx';
import type { Action } from '../controls/menu.tsx';
import { announce } from '../controls/notice.tsx';
import { discard, saving, stage } from '../editing/pending.ts';
import { VariableDialog } from '../editing/variable-dialog.tsx';
import { ExplainDialog } from '../links/explain-dialog.tsx';
import { UsesDialog } from '../links/uses.tsx';
import { type Cell, columnTitle } from './cell.ts';
import { type Reveal, valueOf } from './reveal.ts';

export interface CellContext {
  readonly missing: RightCheck;
  readonly reveal: Reveal;
  readonly edit: (cell: Cell) => void;
  readonly navigate: (route: string) => void;
}

/** All that a user can do with a cell. Its menu, its buttons and the keys use this one list. */
export function actionsOf(cell: Cell, row: readonly Cell[], { missing, reveal, edit, navigate }: CellContext): Action[] {
  const { name, environment, variable, stored, change } = cell;
  const start = startOf(environment, name);
  const isHidden = variable !== undefined && !hasContent(contentOf(variable));
  const busy = change !== undefined && saving.get().has(change) ? `${name} is being saved.` : null;
  const noWrite = busy ?? missing('write', environment.name);
  const noReveal = isHidden && !hasContent(change?.edit) ? missing('reveal', environment.name) : null;
  const copy = (): void => {
    copyToClipboard(() => valueOf(cell)).then(
      () => announce(`Copied ${name}.`),
      (error: unknown) => showFailure(`Cannot copy ${name}`, error),
    );
  };
  const noTemplate = noWrite ?? missing('reveal', environment.name);
  const details = (): void => openDialog(<VariableDialog environments={[environment]} name={name} />);
  const source = stored?.origin ?? environment.name;
  const takeFrom = (other: Cell): Action | false => {
    const [content, own] = [other.variable, variable].map((each) => (each ? contentOf(each) : {})) as [Edit, Edit];
    if (!hasContent(content) || (content.value === own.value && content.template === own.template)) return false;
    const { type, comment, template } = other.variable!;
    const taken = variable === undefined ? { ...content, type, comment, secret: false } : content;
    return {
      title: `Use the ${template ? 'template' : 'value'} of ${columnTitle(other.environment, row)}`,
      icon: ArrowRightToLine,
      blocked: template ? noTemplate : noWrite,
      run: () => stage([{ ...start, edit: taken }]),
    };
  };
  const defined = row.filter(
    (each) => each.variable !== undefined && each.variable.origin === undefined && each.change?.edit !== null,
  );
  const secret = defined.some((each) => !each.variable!.secret);
  const marked = defined.filter((each) => each.variable!.secret !== secret);
  const actions: (Action | false | undefined)[] = [
    {
      title: variable === undefined ? 'Add' : variable.origin === undefined ? 'Edit' : 'Override',
      icon: variable ? Pencil : Plus,
      key: 'Enter',
      // The editor of a cell would replace a template with its result.
      ...(variable?.template ? { blocked: noTemplate, run: details } : { blocked: noWrite, run: () => edit(cell) }),
    },
    isHidden &&
      (reveal.of(cell)
        ? { title: 'Hide', icon: EyeOff, key: 'R', run: reveal.hide }
        : { title: 'Reveal', icon: Eye, key: 'R', blocked: noReveal, run: () => void reveal.show(cell) }),
    variable && { title: 'Copy', icon: Copy, key: 'C', blocked: noReveal, run: copy },
    {
      title: 'Details',
      icon: SlidersHorizontal,
      key: 'D',
      blocked: busy,
      run: details,
    },
    {
      title: 'History',
      icon: History,
      key: 'H',
      run: () => navigate(routeOf(environment.name, { tab: 'history', variable: name })),
    },
    stored && {
      title: 'Explain',
      icon: ListTree,
      key: 'E',
      run: () => openDialog(<ExplainDialog seen={environment} variable={name} />),
    },
    stored && {
      title: 'Uses',
      icon: Network,
      key: 'W',
      blocked: missing('read', source),
      run: () => openDialog(<UsesDialog name={source} home={environment.home} variable={name} isSecret={stored.secret} />),
    },
    marked.length > 0 && {
      title: `${secret ? 'Mark' : 'Unmark'} ${row.length > 1 ? 'the row ' : ''}as a secret`,
      icon: secret ? Lock : LockOpen,
      blocked:
        busy ??
        marked
          .map((each) => missing('write', each.environment.name) ?? (secret ? null : missing('reveal', each.environment.name)))
          .find(Boolean) ??
        null,
      run: () => stage(marked.map((each) => ({ ...startOf(each.environment, name), edit: { secret } }))),
    },
    ...row.map(takeFrom),
    change && { title: 'Undo', icon: Undo2, key: 'U', blocked: busy, run: () => discard([change]) },
    variable &&
      change?.edit !== null && {
        title: cell.parent !== undefined && variable.origin === undefined ? 'Remove override' : 'Delete',
        icon: Trash2,
        key: 'Delete',
        blocked: variable.origin === undefined ? noWrite : `${name} is inherited. Delete it in ${variable.origin}.`,
        run: () => stage([{ ...start, edit: null }]),
      },
  ];
  return actions.filter((action) => typeof action === 'object');
}
