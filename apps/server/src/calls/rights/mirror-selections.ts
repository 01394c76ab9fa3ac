import type { Place } from '@env-cli/access';
import { coversName, type MirrorDefinition, type MirrorRow, sharePlace, targetsOverlap } from '@env-cli/mirroring';

/** The keys of labels that a request changes. `any`: they follow from the state. */
export type ChangedLabels = readonly string[] | 'any';

/** The names for which a mirror needs rights. For the scope of one environment, only a grant for its folder gives them. */
export function selectionOf({ namespace, definition }: Pick<MirrorRow, 'namespace' | 'definition'>): Place {
  return { namespace, name: definition.prefix };
}

/** The mirrors of one state, for checks of rights. */
export class MirrorSelections {
  readonly #mirrors: readonly MirrorRow[];
  readonly #byLabels: readonly { readonly mirror: MirrorRow; readonly keys: ReadonlySet<string> }[];

  constructor(mirrors: readonly MirrorRow[]) {
    this.#mirrors = mirrors;
    this.#byLabels = mirrors
      .filter(({ deleting, definition }) => !deleting && definition.labels.length > 0)
      .map((mirror) => ({
        mirror,
        keys: new Set(mirror.definition.labels.map(({ key }) => key)),
      }));
  }

  named(namespace: string, name: string): MirrorRow | null {
    return this.#mirrors.find((mirror) => mirror.namespace === namespace && mirror.definition.name === name) ?? null;
  }

  /** The selections of the mirrors with which a new one would share its place. */
  sharingPlaceWith(wanted: MirrorDefinition): Place[] {
    return this.#mirrors
      .filter(({ definition }) => targetsOverlap(definition.targetKey, wanted.targetKey) && sharePlace(definition, wanted))
      .map(selectionOf);
  }

  /** Whether a change of these labels can decide whether a mirror selects the environment. */
  selectsBy({ namespace, name }: Place, labels: ChangedLabels): boolean {
    if (labels.length === 0) return false;
    return this.#byLabels.some(
      ({ mirror, keys }) =>
        mirror.namespace === namespace &&
        coversName(mirror.definition, name) &&
        (labels === 'any' || labels.some((key) => keys.has(key))),
    );
  }
}

export const noMirrors = new MirrorSelections([]);
