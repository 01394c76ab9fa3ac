import { useEffect, useRef, useState } from 'react';

import { readRevealed } from '../api/revealed.ts';
import { isTabVisible } from '../base/browser-state.ts';
import { showFailure } from '../controls/dialog.tsx';
import type { Cell } from './cell.ts';

const revealMs = 30_000;

/** For a pending template, this is the template itself. */
export async function valueOf({ name, environment, change, stored }: Cell): Promise<string> {
  return change?.edit?.value ?? change?.edit?.template ?? stored?.value ?? (await readRevealed(environment.name, name)).value!;
}

export interface Revealed {
  readonly cell: Cell;
  readonly value: string;
  readonly untilMs: number;
}

export interface Reveal {
  /** Null unless this cell is revealed, and has not changed since. */
  readonly of: (cell: Cell) => Revealed | null;
  readonly show: (cell: Cell) => Promise<void>;
  readonly hide: () => void;
}

/** Holds revealed content until its time ends, the tab is hidden, or the screen closes. */
export function useRevealed<Content>(): [Content | null, (content: Content | null) => void] {
  const [revealed, setRevealed] = useState<Content | null>(null);
  useEffect(() => {
    const timer = setTimeout(() => setRevealed(null), revealMs);
    const unsubscribe = isTabVisible.subscribe(() => setRevealed(null));
    return () => {
      clearTimeout(timer);
      unsubscribe();
    };
  }, [revealed]);
  return [revealed, (content) => setRevealed(isTabVisible.get() ? content : null)];
}

/** Holds at most one secret. */
export function useReveal(): Reveal {
  const [revealed, setRevealed] = useRevealed<Revealed>();
  const wanted = useRef<Cell>(null);
  return {
    of: ({ key, change, stored }) =>
      revealed?.cell.key === key &&
      revealed.cell.change === change &&
      revealed.cell.stored?.modifyRevision === stored?.modifyRevision
        ? revealed
        : null,
    show: async (cell) => {
      wanted.current = cell;
      try {
        const value = await valueOf(cell);
        if (wanted.current === cell) setRevealed({ cell, value, untilMs: Date.now() + revealMs });
      } catch (error) {
        showFailure(`Cannot reveal ${cell.name}`, error);
      }
    },
    hide: () => {
      wanted.current = null;
      setRevealed(null);
    },
  };
}
