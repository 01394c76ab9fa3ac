import { checkOf } from '../arguments/shape.ts';
import type { Epochs, Marks, Scope } from './region-link.ts';

/** What a router has seen of one scope. */
export interface SeenState extends Scope {
  readonly marks: Marks;
  readonly epochs: Epochs;
  /** No mark names the state, so the next read must be strong. */
  readonly needsHome: boolean;
  /** The names belong to the first region. */
  readonly local: boolean;
  /** The regions that have served the scope, the last one first. */
  readonly servedBy: readonly string[];
  /** The history in which each region has last served the scope. */
  readonly histories?: Readonly<Record<string, string>>;
  /** Orders the states. `put` sets it. */
  readonly stamp?: number;
  /** A read has met the demands of the other scopes up to this stamp, so the own marks contain them. */
  readonly metUpTo?: number;
  /** The last read: `RegionLink.newest` of this region covers the marks, while it has the same history. It is not saved. */
  readonly visit?:
    { readonly region: string; readonly history: string; readonly revision: number; readonly atMs: number } | undefined;
}

interface Saved {
  readonly federation: string;
  readonly states: readonly SeenState[];
  readonly epochs: Epochs;
  readonly surveys: Readonly<Record<string, number>>;
}

/** Beyond these limits, the marks of the oldest scope apply to its whole namespace. This demands more, never less. */
const namesMax = 10_000;
const prefixesMax = 256;

const counts = { entries: 'count' } as const;
const flags = { isPrefix: 'boolean', needsHome: 'boolean', local: 'boolean' } as const;
const stateShape = {
  namespace: 'string',
  name: 'string',
  marks: counts,
  epochs: counts,
  servedBy: { items: 'string' },
  ...flags,
  'histories?': { entries: 'string' },
  'stamp?': 'count',
  'metUpTo?': 'count',
} as const;
const checkSaved = checkOf({
  properties: { federation: 'string', epochs: counts, surveys: counts, states: { items: { properties: stateShape } } },
});

export const nothingSeen = { marks: {}, epochs: {}, needsHome: false, local: false, servedBy: [] } as const;

/** The higher number for each key. */
export function highest(a: Marks, b: Marks): Marks {
  return { ...a, ...Object.fromEntries(Object.entries(b).filter(([key, value]) => value >= (a[key] ?? 0))) };
}

function contains(outer: Scope, inner: Scope): boolean {
  return outer.isPrefix && outer.namespace === inner.namespace && inner.name.startsWith(outer.name);
}

/** The memory of a router: the states that it must not go back behind. */
export class SeenStates {
  /** The id of the federation, or empty. */
  federation = '';
  /** The stamp of the newest state. */
  stamp = 0;
  /** When all regions were last asked about a placement, in milliseconds since 1970. */
  surveys: Record<string, number> = {};
  #epochs: Epochs = {};
  readonly #names = new Map<string, SeenState>();
  readonly #prefixes = new Map<string, SeenState>();

  of({ namespace, name, isPrefix }: Scope): SeenState | undefined {
    return (isPrefix ? this.#prefixes : this.#names).get(`${namespace} ${name}`);
  }

  /** The states that share a name with the scope. */
  overlapping(scope: Scope): SeenState[] {
    const names = scope.isPrefix ? [...this.#names.values()].filter((each) => contains(scope, each)) : (this.of(scope) ?? []);
    return [...this.#prefixes.values()].filter((each) => contains(each, scope) || contains(scope, each)).concat(names);
  }

  put(state: SeenState, stamp: number = this.stamp + 1): void {
    this.stamp = Math.max(this.stamp, stamp);
    const [states, max] = state.isPrefix ? [this.#prefixes, prefixesMax] : [this.#names, namesMax];
    const key = `${state.namespace} ${state.name}`;
    states.delete(key);
    states.set(key, { ...state, stamp });
    this.learn(state.epochs);
    if (states.size <= max) return;
    for (const [oldKey, old] of states) {
      if (old.name === '') continue;
      states.delete(oldKey);
      const all = { namespace: old.namespace, name: '', isPrefix: true };
      if (!old.local) this.add({ ...nothingSeen, ...this.of(all), ...all, marks: old.marks, needsHome: old.needsHome });
      return;
    }
  }

  /** Like `put`, but keeps the demands of the known state. */
  add(state: SeenState): void {
    const known = this.of(state);
    const { marks, needsHome, servedBy } = known ?? nothingSeen;
    this.put({
      ...state,
      marks: highest(marks, state.marks),
      needsHome: needsHome || state.needsHome,
      servedBy: [...new Set([...state.servedBy, ...servedBy])],
      histories: { ...known?.histories, ...state.histories },
      visit: undefined,
    });
  }

  learn(epochs: Epochs): void {
    if (Object.entries(epochs).some(([id, epoch]) => epoch > (this.#epochs[id] ?? 0)))
      this.#epochs = highest(this.#epochs, epochs);
  }

  /** Whether a region with these epochs has missed a move. */
  isOutdated(epochs: Epochs): boolean {
    return Object.entries(epochs).some(([id, epoch]) => epoch < (this.#epochs[id] ?? 0));
  }

  /** Keeps only the histories, so that a new cluster still differs from the one that has served a scope. */
  clear(): void {
    this.#epochs = {};
    this.surveys = {};
    for (const states of [this.#names, this.#prefixes])
      for (const [key, { namespace, name, isPrefix, histories = {} }] of states)
        states.set(key, { namespace, name, isPrefix, ...nothingSeen, histories, stamp: 0 });
  }

  /** Without a scope, saves everything. */
  save(scope?: Scope): string {
    const states = scope === undefined ? [...this.#prefixes.values(), ...this.#names.values()] : [this.of(scope) ?? []].flat();
    const shared = scope === undefined ? { epochs: this.#epochs, surveys: this.surveys } : { epochs: {}, surveys: {} };
    // Stamps change with each read, and a cache is written only after a change.
    const omitted = scope === undefined ? ['visit'] : ['visit', 'stamp', 'metUpTo'];
    const saved: Saved = { federation: this.federation, states, ...shared };
    return JSON.stringify(saved, (key, value: unknown) => (omitted.includes(key) ? undefined : value));
  }

  /** Adds the result of `save`. Returns false for any other string. */
  restore(text: string): boolean {
    let saved: Saved;
    try {
      saved = JSON.parse(text) as Saved;
    } catch {
      return false;
    }
    if (checkSaved(saved) !== null) return false;
    if (saved.states.some(({ marks }) => Object.keys(marks).some((key) => !/^\d{1,16}$/.test(key)))) return false;
    if (saved.federation !== '' && saved.federation !== (this.federation ||= saved.federation)) return true;
    this.learn(saved.epochs);
    this.surveys = { ...saved.surveys, ...this.surveys };
    // The stamps of two routers cannot be compared.
    const isFirst = this.stamp === 0;
    for (const state of saved.states) {
      if (isFirst) this.put(state, state.stamp);
      else this.add({ ...state, metUpTo: 0 });
    }
    return true;
  }
}
