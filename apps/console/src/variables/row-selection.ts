import { useState } from 'react';

interface State {
  readonly names: ReadonlySet<string>;
  /** The row at which the present range has started, and the selection before it. */
  readonly range?: { readonly start: string; readonly earlier: ReadonlySet<string> };
}

export interface RowSelection {
  readonly names: ReadonlySet<string>;
  readonly set: (names: readonly string[]) => void;
  readonly toggle: (name: string) => void;
  /** Selects the rows from the start of the range to `end`. A new range starts at `active`. */
  readonly extend: (active: string, end: string) => void;
  readonly endRange: () => void;
}

/** `shown` has the names of the rows in their order. */
export function useRowSelection(shown: readonly string[]): RowSelection {
  const [{ names, range }, setState] = useState<State>({ names: new Set() });
  return {
    names,
    set: (all) => setState({ names: new Set(all) }),
    toggle: (name) =>
      setState({ names: new Set(names.has(name) ? [...names].filter((each) => each !== name) : [...names, name]) }),
    extend: (active, end) => {
      const next = range && shown.includes(range.start) ? range : { start: active, earlier: names };
      const ends = [shown.indexOf(next.start), shown.indexOf(end)];
      setState({ names: new Set([...next.earlier, ...shown.slice(Math.min(...ends), Math.max(...ends) + 1)]), range: next });
    },
    endRange: () => range && setState({ names }),
  };
}
