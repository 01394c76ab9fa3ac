import type { LucideIcon } from 'lucide-react';
import { type KeyboardEvent, type ReactNode, useLayoutEffect, useRef, useState } from 'react';

import { Button, type ButtonProps } from './button.tsx';
import { announce } from './notice.tsx';

export interface Action {
  readonly title: string;
  readonly icon: LucideIcon;
  /** `KeyboardEvent.key` of the shortcut. */
  readonly key?: string;
  readonly blocked?: string | null;
  readonly run: () => void;
}

export function perform({ blocked, run }: Action): void {
  if (blocked) announce(blocked);
  else run();
}

const marginPx = 6;

export function Menu({
  anchor,
  actions,
  onClose,
}: {
  readonly anchor: Element;
  readonly actions: readonly Action[];
  readonly onClose: () => void;
}): ReactNode {
  const ref = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const menu = ref.current!;
    const { right, top, bottom } = anchor.getBoundingClientRect();
    menu.showPopover();
    const fitsBelow = bottom + menu.offsetHeight + marginPx < innerHeight;
    menu.style.left = `${Math.max(marginPx, Math.min(right, innerWidth - marginPx) - menu.offsetWidth)}px`;
    menu.style.top = `${fitsBelow ? bottom + marginPx : Math.max(marginPx, top - menu.offsetHeight - marginPx)}px`;
    menu.querySelector('button')?.focus();
  }, [anchor]);
  const close = (): void => {
    ref.current!.hidePopover();
    onClose();
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const items = [...ref.current!.querySelectorAll('button')];
    const at = items.indexOf(document.activeElement as HTMLButtonElement);
    const next = { ArrowDown: (at + 1) % items.length, ArrowUp: at - 1, Home: 0, End: -1 }[event.key];
    // The browser would also close the menu on Escape, but its event `toggle` can come after the next key press.
    if (event.key === 'Escape') event.preventDefault();
    if (event.key === 'Escape' || event.key === 'Tab') close();
    if (next === undefined) return;
    event.preventDefault();
    items.at(next)!.focus();
  };
  return (
    <div
      ref={ref}
      className="menu"
      role="menu"
      popover="auto"
      onKeyDown={onKeyDown}
      onToggle={({ newState }) => newState === 'closed' && onClose()}
    >
      {actions.map((action) => (
        <button
          key={action.title}
          type="button"
          role="menuitem"
          aria-disabled={Boolean(action.blocked)}
          onClick={() => {
            close();
            perform(action);
          }}
        >
          <action.icon />
          <span className="grow">
            {action.title}
            {action.blocked && <small>{action.blocked}</small>}
          </span>
          {action.key && <kbd aria-hidden>{action.key}</kbd>}
        </button>
      ))}
    </div>
  );
}

export function MenuButton({ actions, ...button }: ButtonProps & { readonly actions: readonly Action[] }): ReactNode {
  const [anchor, setAnchor] = useState<Element | null>(null);
  return (
    <>
      <Button
        {...button}
        aria-haspopup="menu"
        aria-expanded={anchor !== null}
        onClick={(event) => setAnchor(event.currentTarget)}
      />
      {anchor && <Menu anchor={anchor} actions={actions} onClose={() => setAnchor(null)} />}
    </>
  );
}
