import { useEffect, useEffectEvent, useLayoutEffect, useState } from 'react';

import { Store } from './store.ts';

export const isTabVisible = new Store(!document.hidden);
document.addEventListener('visibilitychange', () => isTabVisible.set(!document.hidden));

function isBelow(widthPx: number): Store<boolean> {
  const query = matchMedia(`(width < ${widthPx}px)`);
  const store = new Store(query.matches);
  query.addEventListener('change', () => store.set(query.matches));
  return store;
}

/** Below this width, the navigation and the panel are overlays. The styles have the same number. */
export const isNarrow = isBelow(1100);
export const isPhone = isBelow(640);

export function pause(durationMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, durationMs));
}

export function useNow(intervalMs: number): number {
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), intervalMs);
    return () => clearInterval(timer);
  }, [intervalMs]);
  return now;
}

export function useWindowEvent<Name extends keyof WindowEventMap>(
  name: Name,
  handle: (event: WindowEventMap[Name]) => void,
  { capture = false } = {},
): void {
  const onEvent = useEffectEvent(handle);
  // A shortcut must work as soon as its screen is visible.
  useLayoutEffect(() => {
    const listener = (event: WindowEventMap[Name]): void => onEvent(event);
    addEventListener(name, listener, capture);
    return () => removeEventListener(name, listener, capture);
  }, [name, capture]);
}

/** Whether an event belongs to a field or an overlay, so that no shortcut of the page applies. */
export function isInField({ target }: Event): boolean {
  return target instanceof Element && target.closest('input, textarea, select, dialog, [role=menu]') !== null;
}

export function isInTextField({ target }: Event): boolean {
  return target instanceof HTMLInputElement || target instanceof HTMLTextAreaElement;
}

export function hasCommandKey(event: Pick<KeyboardEvent, 'ctrlKey' | 'metaKey'>): boolean {
  return event.ctrlKey || event.metaKey;
}
