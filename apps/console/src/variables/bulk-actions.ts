import { startOf } from '@env-cli/editing';
import { Lock, LockOpen, Trash2 } from 'lucide-react';

import type { RightCheck } from '../api/identity.ts';
import { counted } from '../base/wording.ts';
import type { Action } from '../controls/menu.tsx';
import { announce } from '../controls/notice.tsx';
import { saving, stage } from '../editing/pending.ts';
import type { Cell } from './cell.ts';

/** Whether the environment has a definition of its own, also after the pending change. */
export const isDefined = ({ variable, change }: Cell): boolean =>
  variable !== undefined && variable.origin === undefined && change?.edit !== null;

/** Changes the own variables among `cells`, or none of them if one is blocked. */
function actionFor(
  cells: readonly Cell[],
  edit: { readonly secret: boolean } | null,
  missing: RightCheck,
): Pick<Action, 'blocked' | 'run'> {
  const concerned = cells.filter(({ variable }) => variable !== undefined && variable.secret !== edit?.secret);
  const changed = concerned.filter(isDefined);
  const inherited = concerned.filter(({ variable }) => variable!.origin !== undefined).length;
  const busy = changed.find(({ change }) => change && saving.get().has(change));
  const lacks = [...new Set(changed.map(({ environment }) => environment.name))].map(
    (name) => missing('write', name) ?? (edit?.secret === false ? missing('reveal', name) : null),
  );
  const unchanged = inherited > 0 ? 'These variables are inherited. Change them in their origin.' : 'This would change nothing.';
  return {
    blocked: changed.length === 0 ? unchanged : busy ? `${busy.name} is being saved.` : (lacks.find(Boolean) ?? null),
    run: () => {
      stage(changed.map(({ environment, name }) => ({ ...startOf(environment, name), edit })));
      if (inherited > 0)
        announce(`${counted(inherited, 'inherited variable follows its', 'inherited variables follow their')} origin.`);
    },
  };
}

export function markAction(cells: readonly Cell[], secret: boolean, missing: RightCheck): Action {
  return {
    title: secret ? 'Mark as secret' : 'Unmark',
    icon: secret ? Lock : LockOpen,
    ...actionFor(cells, { secret }, missing),
  };
}

export function deleteAction(cells: readonly Cell[], missing: RightCheck): Action {
  return { title: 'Delete', icon: Trash2, ...actionFor(cells, null, missing) };
}
