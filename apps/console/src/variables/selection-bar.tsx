import { Square, SquareCheck, X } from 'lucide-react';
import type { ReactNode } from 'react';

import { counted } from '../base/wording.ts';
import { Button } from '../controls/button.tsx';
import { Select } from '../controls/fields.tsx';
import { keepFocusOnGrid } from '../controls/grid.tsx';
import type { Action } from '../controls/menu.tsx';

interface SelectionBarProps {
  readonly count: number;
  readonly environments: readonly string[];
  /** The environment that the actions change. Empty for all. */
  readonly scope: string;
  readonly onScope: (scope: string) => void;
  readonly actions: readonly Action[];
  readonly onClear: () => void;
}

export function SelectionBar({ count, environments, scope, onScope, actions, onClear }: SelectionBarProps): ReactNode {
  return (
    <div className="selection-bar line" role="group" aria-label="Selected rows">
      <strong role="status">{counted(count, 'row')} selected</strong>
      {environments.length > 1 && (
        <Select
          label="In"
          choices={[['', `all ${environments.length} environments`], ...environments]}
          value={scope}
          onChange={({ target }) => onScope(target.value)}
        />
      )}
      <span className="line grow">
        {actions.map(({ title, icon, blocked, run }) => (
          <Button key={title} look="small" icon={icon} blocked={blocked} onClick={run}>
            {title}
          </Button>
        ))}
      </span>
      <Button look="quiet" icon={X} label="Clear the selection" onClick={onClear} />
    </div>
  );
}

interface RowCheckProps {
  readonly label: string;
  readonly isChecked: boolean;
  readonly onToggle: () => void;
}

/** The keys of the grid do the same. With Shift, the grid has already selected a range. */
export function RowCheck({ label, isChecked, onToggle }: RowCheckProps): ReactNode {
  return (
    <Button
      look="quiet"
      tabIndex={-1}
      role="checkbox"
      aria-checked={isChecked}
      icon={isChecked ? SquareCheck : Square}
      label={label}
      onMouseDown={keepFocusOnGrid}
      onClick={({ shiftKey }) => shiftKey || onToggle()}
    />
  );
}
