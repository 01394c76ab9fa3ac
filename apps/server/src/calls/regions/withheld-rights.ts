import type { Verb } from '@env-cli/access';

import type { Selection } from '../requests/selection.ts';
import type { CallerRights } from '../rights/caller-rights.ts';
import { forAll } from '../rights/demand.ts';

/** The verbs that a caller lacks here for at least one selected name. The home omits the details that need them. */
export function withheldBy(rights: CallerRights, selection: Selection, verbs: readonly Verb[]): Verb[] {
  const { namespace } = selection;
  return verbs.filter((verb) =>
    'prefix' in selection
      ? !rights.allowsAll(() => [forAll(verb, namespace, selection.prefix)])
      : selection.names.some((name) => !rights.allows(verb, { namespace, name })),
  );
}
