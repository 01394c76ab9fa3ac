import { startOf } from '@env-cli/editing';
import { ArrowRightToLine, Copy, Eye, EyeOff, History, Pencil, Plus, SlidersHorizontal, Trash2, Undo2 } from 'lucide-react';

import type { RightCheck } from '../api/identity.ts';
import { routeOf } from '../base/place.ts';
import { copyToClipboard } from '../controls/command.tsx';
import { openDialog, showFailure } from '../controls/dialog.tsx';
import type { Action } from '../controls/menu.tsx';
import { announce } from '../controls/notice.tsx';
import { discard, saving, stage } from '../editing/pending.ts';
import { VariableDialog } from '../editing/variable-dialog.tsx';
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
  const { name, environment, variable, change } = cell;
  const start = startOf(environment, name);
  const isHidden = variable !== undefined && variable.value === undefined;
  const busy = change !== undefined && saving.get().has(change) ? `${name} is being saved.` : null;
  const noWrite = busy ?? missing('write', environment.name);
  const noReveal = isHidden && change?.edit?.value === undefined ? missing('reveal', environment.name) : null;
  const copy = (): void => {
    copyToClipboard(() => valueOf(cell)).then(
      () => announce(`Copied ${name}.`),
      (error: unknown) => showFailure(`Cannot copy ${name}`, error),
    );
  };
  const takeFrom = (other: Cell): Action | false => {
    if (other.variable?.value === undefined || other.variable.value === variable?.value) return false;
    const { value, type, comment } = other.variable;
    const taken = variable === undefined ? { value, type, comment, secret: false } : { value };
    return {
      title: `Use the value of ${columnTitle(other.environment, row)}`,
      icon: ArrowRightToLine,
      blocked: noWrite,
      run: () => stage([{ ...start, edit: taken }]),
    };
  };
  const actions: (Action | false | undefined)[] = [
    { title: variable ? 'Edit' : 'Add', icon: variable ? Pencil : Plus, key: 'Enter', blocked: noWrite, run: () => edit(cell) },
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
      run: () => openDialog(<VariableDialog environments={[environment]} name={name} />),
    },
    {
      title: 'History',
      icon: History,
      key: 'H',
      run: () => navigate(routeOf(environment.name, { tab: 'history', variable: name })),
    },
    ...row.map(takeFrom),
    change && { title: 'Undo', icon: Undo2, key: 'U', blocked: busy, run: () => discard([change]) },
    variable &&
      change?.edit !== null && {
        title: 'Delete',
        icon: Trash2,
        key: 'Delete',
        blocked: noWrite,
        run: () => stage([{ ...start, edit: null }]),
      },
  ];
  return actions.filter((action) => typeof action === 'object');
}
