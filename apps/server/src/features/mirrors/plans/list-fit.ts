import type { ReadTables } from '@env-cli/keyspace';
import { isSameSelection, type MirrorDefinition, type MirrorRow } from '@env-cli/mirroring';
import { optionOf } from '@env-cli/provider-common';

import { invalid } from '../../../calls/errors/refusal.ts';
import { selectedPage } from './plan.ts';
import { targetAdapters } from '../targets/target-adapters.ts';

/** Limits the search for a second environment. A mirror blocks one that this search misses, or that is created later. */
const searchedRowsMax = 100;

/** Checks a mirror to a list of variables against the state. The caller must be able to read all that the mirror can select. */
export function requireFitForList(tables: ReadTables, wanted: MirrorRow, current: MirrorDefinition | null): void {
  const { definition } = wanted;
  if (targetAdapters.kindOf(definition)?.list === undefined) return;
  if ((current && isSameSelection(current, definition)) || optionOf(definition)('name_template').includes('{environment}'))
    return;
  const [first, second] = selectedPage(tables, wanted, null, searchedRowsMax).names;
  if (second === undefined) return;
  // Otherwise the first by name would win, and values for development could replace those for production.
  const next = 'Name one of them with --scope';
  throw invalid('mirror.scope', `selects both ${first} and ${second}, but the target holds only one environment. ${next}`);
}
