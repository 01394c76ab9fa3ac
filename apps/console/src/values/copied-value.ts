import { partsOf } from '@env-cli/editing';

import { isInTextField, useWindowEvent } from '../base/browser-state.ts';

/** For each element of `Value`, its value and the start of it that is on screen. */
export const shownValues = new WeakMap<Element, { readonly value: string; readonly shown: string }>();

/** A selection within one value is copied with its true characters. On screen, it has symbols, and can be cut. */
export function useTrueCopies(): void {
  useWindowEvent('copy', (event) => {
    const selection = getSelection()!;
    if (isInTextField(event) || selection.isCollapsed) return;
    const range = selection.getRangeAt(0);
    const texts = [...document.querySelectorAll('code.value')].map((element) => selectedIn(element, range)).filter(Boolean);
    if (texts.length !== 1) return;
    event.preventDefault();
    event.clipboardData!.setData('text/plain', texts[0]!);
  });
}

function selectedIn(element: Element, range: Range): string {
  if (!range.intersectsNode(element)) return '';
  const { value, shown } = shownValues.get(element)!;
  const nodes = [...element.childNodes].filter(({ nodeName }) => nodeName === '#text' || nodeName === 'MARK');
  let text = '';
  let reachesEnd = false;
  for (const [at, part] of partsOf(shown).entries()) {
    const node = nodes[at]!.firstChild ?? nodes[at]!;
    const isInside = range.intersectsNode(node);
    const start = range.startContainer === node ? range.startOffset : 0;
    const end = range.endContainer === node ? range.endOffset : part.shown.length;
    if (isInside && start < end) text += part.isMark ? part.text : part.text.slice(start, end);
    reachesEnd = isInside && end === part.shown.length;
  }
  return reachesEnd && text !== '' ? text + value.slice(shown.length) : text;
}
