/** The choice of the environment for a place whose names contain none. */
import { getEnvironment } from '@env-cli/environments';
import { readClusterIdentity, type ReadTables } from '@env-cli/keyspace';
import {
  type Binding,
  bindingLevel,
  isSameSelection,
  type MirrorDefinition,
  type MirrorRow,
  readDeliveries,
  selects,
  soleEnvironmentOf,
} from '@env-cli/mirroring';
import { optionOf } from '@env-cli/provider-common';
import { shellWord } from '@env-cli/support';

import { invalid } from '../../../calls/errors/refusal.ts';
import { selectedPage } from './plan.ts';
import { targetAdapters } from '../targets/target-adapters.ts';

/** Limits the search for other environments. The worker blocks one that this search misses. */
const searchedRowsMax = 100;

/** Throws {@link Refused} unless an operator can give the place of a mirror to this environment. */
export function requireBindable(tables: ReadTables, mirror: MirrorRow, environment: string): void {
  const { definition } = mirror;
  const name = shellWord(definition.name);
  const adopted = soleEnvironmentOf(definition);
  if (adopted !== null)
    throw invalid(
      'name',
      `is a mirror that has adopted its store as ${adopted}. Delete it with --release, and adopt the store again`,
    );
  if (!hasPlaceWithoutNames(definition))
    throw invalid(
      'name',
      `is a mirror with a place for each environment. To change its environments, run 'env-cli mirror update ${name}'`,
    );
  if (!isSelected(tables, mirror, environment))
    throw invalid(
      'environment',
      `must exist and be selected, but the mirror does not select ${environment}. See 'env-cli mirror status ${name}'`,
    );
  if (targetAdapters.hasWorkloads(definition)) return;
  const bound = mirror.custody?.binding?.environment;
  const delivered = readDeliveries(tables, mirror.id, '', searchedRowsMax).flatMap((row) =>
    row.delivered ? row.environment : [],
  );
  const holder = (bound === undefined ? delivered : [bound]).find(
    (each) => each !== environment && isSelected(tables, mirror, each),
  );
  if (holder === undefined) return;
  const next = `Leave it out with --scope or --selector of 'env-cli mirror update ${name}'`;
  throw invalid('environment', `cannot get the target, because the mirror still selects ${holder}, which has it. ${next}`);
}

/** An update chooses an environment if it selects only that one, and the mirror did not select it before. Null: it chooses none. */
export function bindingAfterUpdate(tables: ReadTables, current: MirrorRow, definition: MirrorDefinition): Binding | null {
  if (
    isSameSelection(current.definition, definition) ||
    !hasPlaceWithoutNames(definition) ||
    readClusterIdentity(tables)!.featureLevel < bindingLevel
  )
    return null;
  const [environment, second] = selectedPage(tables, { ...current, definition }, null, searchedRowsMax).names;
  if (environment === undefined || second !== undefined || isSelected(tables, current, environment)) return null;
  // The selection can be a mistake, so the delete brake still protects the objects of the earlier environment.
  return { environment, isChosen: false };
}

/** Only the default template of a list contains no environment. Workloads can have several templates. */
function hasPlaceWithoutNames(definition: MirrorDefinition): boolean {
  const templates = optionOf(definition)('name_template');
  if (templates === '') return targetAdapters.kindOf(definition)?.list !== undefined;
  return templates.split(',').some((template) => !template.includes('{environment}'));
}

function isSelected(tables: ReadTables, mirror: MirrorRow, name: string): boolean {
  const result = getEnvironment(tables, { namespace: mirror.namespace, name, revision: null });
  return result.kind === 'found' && selects(mirror, name, result.environment.labels());
}
