import type { DescField } from '@bufbuild/protobuf';
import { defaultLimits, dismissedConflictsMax } from '@env-cli/environments';

import { invalid, Refused } from '../errors/refusal.ts';

/** Number of names in a BatchGet. */
export const batchNamesMax = 1_000;

/** Number of calls in one message of a pipeline. */
export const callsMax = 1_024;

/** Number of items in a list without a limit of its own. No list needs more items than an environment has variables. */
const listItemsMax = defaultLimits.variablesMax;

/**
 * Number of items in all lists of a request. A write to several environments has at most 1 MiB, so it reaches this limit only if its
 * variables have less than 8 bytes on average.
 */
export const requestItemsMax = 131_072;

/** Number of items in all calls of one message of a pipeline. */
export const pipelineItemsMax = 4 * requestItemsMax;

/** The limit of a list or a map in a request. */
export interface ListLimit {
  readonly max: number;
  /** The name of the field in refusals. */
  readonly name: string;
  /** Creates the same refusal as the check of the decoded request. */
  readonly refusal: (field: string, actual: number) => Refused;
}

type NamedLimit = 'operationsMax' | 'conditionsMax' | 'variablesMax' | 'labelsMax';

/** Lists whose limit is a limit of the cluster. */
const namedLimits: Readonly<Record<string, NamedLimit>> = {
  'WriteRequest.operations': 'operationsMax',
  'WriteRequest.conditions': 'conditionsMax',
  'CreateOperation.variables': 'variablesMax',
  'CreateOperation.labels': 'labelsMax',
  'SetOperation.variables': 'variablesMax',
  'ReplaceOperation.variables': 'variablesMax',
  'UnsetOperation.names': 'variablesMax',
  'LabelOperation.set': 'labelsMax',
};

const otherLimits: Readonly<Record<string, number>> = {
  'PipelineRequest.calls': callsMax,
  'RegionsDismissConflictsRequest.ids': dismissedConflictsMax,
  'BatchGetRequest.names': batchNamesMax,
};

export function listLimitOf({ parent, name }: DescField): ListLimit {
  const key = `${parent.name}.${name}`;
  const limit = namedLimits[key];
  if (limit === undefined) {
    const max = otherLimits[key] ?? listItemsMax;
    return { max, name, refusal: (field, actual) => invalid(field, `can contain at most ${max} items, not ${actual}`) };
  }
  const max = defaultLimits[limit];
  return {
    max,
    name: key === 'UnsetOperation.names' ? 'variables' : name,
    refusal: (field, actual) => new Refused({ code: 'too-large', field, limit, max, actual }),
  };
}
