import type { MirrorLayout } from '@env-cli/mirroring';
import type { TargetUnderTest } from '@env-cli/outbox/testing';

import type { ObjectNames } from '../rendering.ts';

/** A store from the point of view of another program. */
export interface ForeignStore {
  readonly layout: MirrorLayout;
  readonly names: ObjectNames;
  readonly contents: TargetUnderTest['contents'];
  /** Writes one object. `variable` is empty for an object with a whole environment. */
  readonly put: (key: string, value: string, variable: string, environment: string) => Promise<unknown>;
}

/** Changes variables as another program would: each object alone, or the JSON object of the environment. */
export function externalChange({ layout, names, contents, put }: ForeignStore): TargetUnderTest['changeExternally'] {
  return async (environment, variables) => {
    if (layout === 'per-variable') {
      for (const [name, value] of Object.entries(variables)) await put(names.key(environment, name), value, name, environment);
      return;
    }
    const all = { ...(await contents([environment]))[environment], ...variables };
    const sorted = Object.fromEntries(Object.entries(all).toSorted(([a], [b]) => (a < b ? -1 : 1)));
    await put(names.key(environment, ''), JSON.stringify(sorted), '', environment);
  };
}
