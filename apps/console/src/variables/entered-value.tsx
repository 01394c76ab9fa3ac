import { losesValue } from '@env-cli/formats';

import { Dialog, openDialog } from '../controls/dialog.tsx';
import { lossWarning } from '../editing/variable-dialog.tsx';
import { type Cell, stageValue } from './cell.ts';

/** Stages a typed or pasted value. Asks first if a real value would be lost. */
export function enterValue(cell: Cell, row: readonly Cell[], value: string): void {
  const stage = (): void => stageValue(cell, row, value);
  if (!losesValue(value, cell.variable)) return stage();
  // The key that ends the edit returns the focus to the grid afterwards.
  queueMicrotask(() =>
    openDialog(
      <Dialog title={`Replace ${cell.name}?`} action="Replace" isDangerous onSubmit={stage}>
        <p>{lossWarning}</p>
      </Dialog>,
    ),
  );
}
