import { type KeyboardEvent, type ReactNode, useEffect, useEffectEvent, useRef, useState } from 'react';

import { hasCommandKey } from '../base/browser-state.ts';
import { scrollToOverlay } from '../controls/grid.tsx';
import { ValueField } from '../values/value-field.tsx';
import type { Cell } from './cell.ts';
import { enterValue } from './entered-value.tsx';

const linesShownMax = 10;

interface CellEditorProps {
  /** The cell at the start of the edit. A live change must not replace it, or the save would overwrite that change. */
  readonly cell: Cell;
  readonly row: readonly Cell[];
  /** The secret, if it is revealed. */
  readonly revealed: string | undefined;
  readonly onEnd: (returnsFocus: boolean) => void;
}

export function CellEditor({ cell, row, revealed, onEnd }: CellEditorProps): ReactNode {
  const { environment, name, variable, change } = cell;
  const [initial] = useState(variable?.value ?? change?.edit?.value ?? revealed ?? '');
  const [value, setValue] = useState(initial);
  const hasEnded = useRef(false);
  const end = (keepsInput: boolean, returnsFocus: boolean): void => {
    if (hasEnded.current) return;
    hasEnded.current = true;
    const keepsSecret = variable?.secret === true && value === '';
    if (keepsInput && value !== initial && !keepsSecret) enterValue(cell, row, value);
    onEnd(returnsFocus);
  };
  // The screen can close without a blur, for example by the back button.
  const onRemoval = useEffectEvent(() => end(true, false));
  useEffect(() => () => onRemoval(), []);
  const [startsRevealed] = useState(revealed !== undefined && initial === revealed);
  const onMasking = useEffectEvent(() => value === initial && end(false, true));
  useEffect(() => void (startsRevealed && revealed === undefined && onMasking()), [startsRevealed, revealed]);
  const onKeyDown = (event: KeyboardEvent): void => {
    const confirms = (event.key === 'Enter' && !event.shiftKey) || (event.key === 's' && hasCommandKey(event));
    if (event.nativeEvent.isComposing || (!confirms && event.key !== 'Escape')) return;
    event.preventDefault();
    end(confirms, true);
  };
  return (
    <div ref={scrollToOverlay} className="cell-overlay editor">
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
