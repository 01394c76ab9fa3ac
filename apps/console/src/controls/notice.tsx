import type { ReactNode } from 'react';

import { Store, useStore } from '../base/store.ts';

const noticeMs = 4000;
const notice = new Store('');
let timer: ReturnType<typeof setTimeout> | undefined;

/** Shows a result for a moment, and announces it to screen readers. Errors stay in place instead. */
export function announce(message: string): void {
  notice.set(message);
  clearTimeout(timer);
  timer = setTimeout(() => notice.set(''), noticeMs);
}

export function Notice(): ReactNode {
  return <output className="notice">{useStore(notice)}</output>;
}
