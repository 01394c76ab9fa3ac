import { type SeenVariable, startOf } from '@env-cli/editing';
import { type KeyboardEvent, type ReactNode, useEffect, useEffectEvent, useRef, useState } from 'react';

import { hasCommandKey } from '../base/browser-state.ts';
import { stage } from '../editing/pending.ts';
import { ValueField } from '../values/value-field.tsx';
import type { Cell } from './cell.ts';

const linesShownMax = 10;

interface CellEditorProps {
  /** The cell at the start of the edit. A live change must not replace it, or the save would overwrite that change. */
  readonly cell: Cell;
  /** The variable in the other environments. A missing one gets their type. */
  readonly others: readonly SeenVariable[];
  readonly onEnd: (returnsFocus: boolean) => void;
}

export function CellEditor({ cell: { environment, name, variable }, others, onEnd }: CellEditorProps): ReactNode {
  const initial = variable?.value ?? '';
  const [value, setValue] = useState(initial);
  const hasEnded = useRef(false);
  const end = (keepsInput: boolean, returnsFocus: boolean): void => {
    if (hasEnded.current) return;
    hasEnded.current = true;
    const edit = variable ? { value } : { value, type: others[0]?.type ?? 0 };
    if (keepsInput && value !== initial) stage([{ ...startOf(environment, name), edit }]);
    onEnd(returnsFocus);
  };
  // The screen can close without a blur, for example by the back button.
  const onRemoval = useEffectEvent(() => end(true, false));
  useEffect(() => () => onRemoval(), []);
  const onKeyDown = (event: KeyboardEvent): void => {
    const confirms = (event.key === 'Enter' && !event.shiftKey) || (event.key === 's' && hasCommandKey(event));
    if (event.nativeEvent.isComposing || (!confirms && event.key !== 'Escape')) return;
    event.preventDefault();
    end(confirms, true);
  };
  return (
    <div className="cell-overlay editor">
      <ValueField
        autoFocus
        aria-label={`Value of ${name} in ${environment.name}`}
        placeholder={variable?.secret ? 'Empty keeps the secret' : ''}
        rows={value.split('\n', linesShownMax).length}
        value={value}
        onChange={setValue}
        onFocus={({ target }) => value === initial && target.select()}
        onKeyDown={onKeyDown}
        onBlur={() => document.hasFocus() && end(true, false)}
      />
    </div>
  );
}
