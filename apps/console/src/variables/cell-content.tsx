import type { CellRelation } from '@env-cli/editing';
import { Ellipsis, Equal, Lock, Plus, TriangleAlert } from 'lucide-react';
import { type ReactNode, useRef, useState } from 'react';

import { useNow } from '../base/browser-state.ts';
import { Button } from '../controls/button.tsx';
import { type Action, perform } from '../controls/menu.tsx';
import { Mask, Value } from '../values/value.tsx';
import type { Cell } from './cell.ts';
import type { Revealed } from './reveal.ts';

interface CellContentProps {
  readonly cell: Cell;
  readonly relation: CellRelation;
  readonly tags: ReactNode;
  readonly revealed: Revealed | null;
  readonly actions: readonly Action[];
  /** Hidden buttons in all rows would be most of the work for a screen. */
  readonly hasButtons: boolean;
  readonly onMenu: () => void;
}

export function CellContent({
  cell: { variable, stored, change },
  relation,
  tags,
  revealed,
  actions,
  hasButtons,
  onMenu,
}: CellContentProps): ReactNode {
  const [firstRevision] = useState(stored?.modifyRevision);
  const isPressed = useRef(false);
  const buttons = hasButtons && (
    // The focus stays on the grid, whose keys do the same.
    <span
      className="cell-buttons"
      onPointerDown={() => (isPressed.current = true)}
      onClickCapture={(event) => {
        // A tap on the cell makes the buttons appear below the finger, and the browser then clicks one of them.
        if (event.detail > 0 && !isPressed.current) event.stopPropagation();
        isPressed.current = false;
      }}
      onMouseDown={(event) => {
        event.preventDefault();
        event.currentTarget.closest<HTMLElement>('[role=grid]')!.focus();
      }}
    >
      {actions
        .filter(({ title }) => ['Edit', 'Reveal', 'Hide', 'Copy', 'Undo'].includes(title))
        .map(({ title, icon, blocked, run }) => (
          <Button key={title} look="quiet" tabIndex={-1} icon={icon} label={title} blocked={blocked} onClick={run} />
        ))}
      <Button look="quiet" tabIndex={-1} icon={Ellipsis} label="More" onClick={onMenu} />
    </span>
  );
  if (revealed !== null) {
    return (
      <div className="cell-overlay revealed">
        <Value value={revealed.value} isBlock />
        <small>
          {change?.edit?.value === undefined ? 'Audited' : 'Not saved'} · hides in <Seconds untilMs={revealed.untilMs} /> s
        </small>
        {buttons}
      </div>
    );
  }
  return (
    <>
      {stored?.modifyRevision !== firstRevision && <span key={stored?.modifyRevision} className="tint" />}
      {variable === undefined ? (
        <>
          <TriangleAlert />
          <span className="grow">Missing</span>
          {buttons}
          <Button look="quiet" tabIndex={-1} icon={Plus} blocked={actions[0]!.blocked} onClick={() => perform(actions[0]!)}>
            Add
          </Button>
        </>
      ) : (
        <>
          {variable.secret && <Lock />}
          {relation.kind === 'equal-to-left' && <Equal role="img" aria-label="equal to the left" />}
          <span className="cell-value">{variable.value === undefined ? <Mask /> : <Value value={variable.value} />}</span>
          <span className="cell-tags">{tags}</span>
          {buttons}
        </>
      )}
    </>
  );
}

function Seconds({ untilMs }: { readonly untilMs: number }): ReactNode {
  return Math.max(0, Math.round((untilMs - useNow(1000)) / 1000));
}
