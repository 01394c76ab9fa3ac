import type { Variable, VariableChange } from '@env-cli/wire/messages';
import { RotateCcw, Undo2 } from 'lucide-react';
import type { ReactNode } from 'react';

import type { Shown } from '../api/environments.ts';
import { useMissingRight } from '../api/identity.ts';
import { Button } from '../controls/button.tsx';
import { showFailure } from '../controls/dialog.tsx';
import { restore } from './restore.ts';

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
