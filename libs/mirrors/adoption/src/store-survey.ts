import { clone, create } from '@bufbuild/protobuf';
import {
  CloudsSurveyRequestSchema,
  DriftPolicy,
  type Mirror,
  MirrorSchema,
  type MirrorTarget,
  RegionPolicy,
  WithdrawalPolicy,
} from '@env-cli/wire/messages';

import type { AdoptionCalls } from './adoption-calls.ts';

/** What a user chooses. `CloudAdoptOptions` of the SDK describes the fields. */
export interface AdoptionChoices {
  readonly namespace: string;
  readonly name: string;
  readonly target: MirrorTarget;
  /** Whether the layout of `target` is fixed. Otherwise the objects decide it. */
  readonly keepLayout: boolean;
  readonly into: string;
  readonly prefix: string;
  readonly exclude: readonly string[];
  readonly overwrite: boolean;
  readonly allowEmpty: boolean;
  readonly merge: boolean;
  readonly managed: boolean;
  readonly followHome: boolean;
  readonly reason: string | undefined;
}

export interface LeftObject {
  readonly key: string;
  readonly reason: string;
}

export interface StoreSurvey {
  /** The mirror as the cluster would show it. */
  readonly proposed: Mirror;
  /** The same for requests. */
  readonly mirror: Mirror;
  readonly current: Mirror | null;
  readonly found: readonly { readonly environment: string; readonly name: string; readonly keys: readonly string[] }[];
  readonly skipped: readonly LeftObject[];
  readonly notes: readonly string[];
  /** The command line that plans a second mirror for other objects. Empty if there are none. */
  readonly restCommand: string;
}

/** A mistyped name in `exclude` would adopt an object that is to stay alone. */
export class UnknownExclusion extends Error {
  constructor(name: string) {
    super(`the store has no object or environment ${name} to exclude`);
  }
}

/** The target of a response, for a request. There, an empty prefix selects the default of the members, and `/` a whole store. */
export function requestedTargetOf(mirror: Mirror): MirrorTarget {
  const target = clone(MirrorSchema, mirror).target!;
  const { value } = target.provider;
  if (value !== undefined && 'prefix' in value) value.prefix ||= '/';
  return target;
}

/** Lists the store. Throws {@link UnknownExclusion}. */
export async function surveyStore(calls: AdoptionCalls, choices: AdoptionChoices): Promise<StoreSurvey> {
  const { namespace, name, target, keepLayout, into, prefix, managed, followHome } = choices;
  const policies = {
    drift: DriftPolicy.REPORT,
    withdrawal: WithdrawalPolicy.DELETE,
    regions: followHome ? RegionPolicy.FOLLOW_HOME : RegionPolicy.HOME,
    adoption: { managed },
  };
  const response = await calls.survey(
    create(CloudsSurveyRequestSchema, { mirror: { namespace, name, target, prefix, ...policies }, into, keepLayout }),
  );
  const proposed = response.mirror!;
  const mirror = { ...proposed, target: requestedTargetOf(proposed) };

  const skipped = response.skipped.map(({ key, reason }) => ({ key, reason }));
  const known = new Set([
    ...skipped.map(({ key }) => key),
    ...response.environments.flatMap(({ environment, keys }) => [environment, ...keys]),
  ]);
  const unknown = choices.exclude.find((each) => !known.has(each));
  if (unknown !== undefined) throw new UnknownExclusion(unknown);
  const excluded = new Set(choices.exclude);
  const found = response.environments.map((each) => {
    const isExcluded = (key: string): boolean => excluded.has(key) || excluded.has(each.environment);
    skipped.push(...each.keys.filter(isExcluded).map((key) => ({ key, reason: 'is excluded' })));
    return { environment: each.environment, name: each.name, keys: each.keys.filter((key) => !isExcluded(key)) };
  });
  const common = { proposed, mirror, skipped, notes: response.notes, restCommand: response.restCommand };
  if (response.current !== undefined) return { ...common, current: response.current, found };
  // An environment can have the label from an earlier mirror with this name. The new one would write it to the store.
  const listed = new Set(found.map(({ environment }) => environment));
  for (const environment of await calls.selectedBy(mirror))
    if (!listed.has(environment)) found.push({ environment, name: '', keys: [] });
  return { ...common, current: null, found: found.toSorted((a, b) => (a.environment < b.environment ? -1 : 1)) };
}
