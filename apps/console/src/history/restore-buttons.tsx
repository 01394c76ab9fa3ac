import { type Edit, keyOf, planVariableRollback, startOf, type Update } from '@env-cli/editing';
import type { Variable, VariableChange } from '@env-cli/wire/messages';
import { RotateCcw, Undo2 } from 'lucide-react';
import type { ReactNode } from 'react';

import { definedOf, definedVariableOf, typeOf } from '../api/definitions.ts';
import type { Shown } from '../api/environments.ts';
import { useMissingRight } from '../api/identity.ts';
import { readRevealed } from '../api/revealed.ts';
import { Button } from '../controls/button.tsx';
import { showFailure } from '../controls/dialog.tsx';
import { announce } from '../controls/notice.tsx';
import { discard, pending, saving, stage } from '../editing/pending.ts';

/** An update keeps the mark that it omits, but a pending change would make a new variable a secret. */
function editOf(update: Update, now: Variable | undefined): Edit {
  const { secret = now?.secret ?? false, comment, expireTime } = update;
  return {
    ...('template' in update ? { template: update.template } : { value: update.value, type: typeOf(update) }),
    ...(expireTime !== undefined && { expireSeconds: BigInt(Math.floor(Number(expireTime) / 1000)) }),
    secret,
    comment,
  };
}

/** Adds the pending change that `env-cli rollback` would write for one variable. `masked` is its state at the revision. */
async function restore(present: Shown, name: string, masked: Variable | undefined, revision: bigint): Promise<void> {
  const isHidden = masked !== undefined && masked.origin === undefined && masked.value === undefined;
  const past = isHidden ? await readRevealed(present.name, name, { home: present.home, revision }) : masked;
  const [set] = planVariableRollback([name], definedOf(present), past ? [definedVariableOf(past)] : []);
  const [update] = set?.kind === 'set' ? Object.values(set.variables) : [];
  const [start, now] = [startOf(present, name), present.variables.get(name)];
  const earlier = pending.get().get(keyOf(start));
  if (earlier && saving.get().has(earlier)) throw new Error(`${name} is being saved.`);
  discard(earlier ? [earlier] : []);
  stage([{ ...start, edit: update ? editOf(update, now) : null }]);
  if (!pending.get().has(keyOf(start))) announce(`${name} already has this definition.`);
  else if (isHidden && past!.secret && past!.valueHash === '')
    announce(`${name} was plain then, and stays a secret. Earlier readers may know this value.`);
}

interface RestoreButtonsProps {
  readonly present: Shown;
  readonly revision: bigint;
  readonly change: VariableChange;
}

/** Returns one variable to its state before or after a change. */
export function RestoreButtons({ present, revision, change: { name, before, after } }: RestoreButtonsProps): ReactNode {
  const missing = useMissingRight();
  const now = present.variables.get(name);
  const obstacleOf = (past: Variable | undefined): string | null => {
    if (past === undefined || past.origin !== undefined) {
      const origin = past?.origin ?? now?.origin;
      if (now !== undefined && now.origin === undefined) return missing('write', present.name);
      return origin === undefined ? `${name} is already deleted.` : `${name} is inherited. Restore it in ${origin}.`;
    }
    if (past.redacted) return 'That value is redacted, and cannot be restored.';
    return missing('write', present.name) ?? (past.value === undefined || past.template ? missing('reveal', present.name) : null);
  };
  const button = (title: string, icon: typeof Undo2, past: Variable | undefined, at: bigint): ReactNode => (
    <Button
      look="quiet"
      icon={icon}
      aria-label={`${title}: ${name}, revision ${revision}`}
      blocked={obstacleOf(past)}
      onClick={() =>
        void restore(present, name, past, at).catch((error: unknown) => showFailure(`Cannot restore ${name}`, error))
      }
    >
      {title}
    </Button>
  );
  return (
    <>
      {after && after.modifyRevision !== now?.modifyRevision && button('Restore this value', RotateCcw, after, revision)}
      {button('Undo this change', Undo2, before, revision - 1n)}
    </>
  );
}
