import type { Identity, NameRange, Verb } from '@env-cli/access';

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

/** Ranges of one verb in a forwarded call, besides its names. The home treats further ones as not granted. */
const reachRangesMax = 64;

/** The part of a forwarded identity for the environments that a call shows without naming them. Empty if the caller has all rights. */
export function reachOf(rights: CallerRights, selection: Selection, prefixes: readonly string[]): Pick<Identity, 'reach'> {
  if (!rights.isLimited || 'prefix' in selection) return {};
  const { namespace } = selection;
  const rangesOf = (verb: Verb): NameRange[] => {
    const ranges = [...new Set(prefixes)].flatMap((name) => rights.rangesOf(verb, { namespace, name }));
    if (ranges.length <= reachRangesMax) return ranges;
    const named = selection.names.filter((name) => rights.allows(verb, { namespace, name }));
    return [...ranges.slice(0, reachRangesMax), ...named.map((names) => ({ names, isPrefix: false }))];
  };
  return { reach: { list: rangesOf('list'), read: rangesOf('read'), reveal: rangesOf('reveal') } };
}
