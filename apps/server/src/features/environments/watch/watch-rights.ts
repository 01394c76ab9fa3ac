import type { NameRange, Verb } from '@env-cli/access';

import type { ValueView } from '../../../calls/responses/environment-writer.ts';
import type { CallerRights } from '../../../calls/rights/caller-rights.ts';
import { type Demand, forOne, forSome } from '../../../calls/rights/demand.ts';
import type { WatchScope } from './scope.ts';

/** The part of a watched scope that the caller can see, by one version of the access rules. */
export class WatchRights {
  readonly #shown: readonly NameRange[];
  readonly #revealed: readonly NameRange[];
  readonly #view: ValueView;

  constructor(rights: CallerRights, scope: WatchScope, view: ValueView) {
    const place = { namespace: scope.namespace, name: scope.name ?? scope.prefix };
    this.#view = view;
    this.#revealed = rights.rangesOf('reveal', place);
    this.#shown = view === 'full' ? this.#revealed : rights.rangesOf('read', place);
  }

  /** Equal if and only if the caller sees the same changes in the same view. Regions exchange its hash. */
  get key(): string {
    return JSON.stringify([this.#shown, this.#revealed]);
  }

  /** The view of a change, or null if the caller cannot see it. */
  viewOf(name: string): ValueView | null {
    if (!this.#shown.some((range) => contains(range, name))) return null;
    return this.#view === 'masked' && !this.#revealed.some((range) => contains(range, name)) ? 'concealed' : this.#view;
  }
}

/** The right that a watch needs. */
export function demandOfWatch(scope: WatchScope, view: ValueView): Demand {
  const verb: Verb = view === 'full' ? 'reveal' : 'read';
  return scope.name === null ? forSome(verb, scope.namespace, scope.prefix) : forOne(verb, scope.namespace, scope.name);
}

export function contains({ names, isPrefix }: NameRange, name: string): boolean {
  return isPrefix ? name.startsWith(names) : name === names;
}
