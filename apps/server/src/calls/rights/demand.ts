import { everyNamespace, isClusterVerb, type Place, type Verb } from '@env-cli/access';

import type { MirrorSelections } from './mirror-selections.ts';

/** A right that a request needs. */
export interface Demand extends Place {
  readonly verb: Verb;
  /** `one`: for the environment `name`. `all`: for each name with the prefix `name`. `some`: for at least one of them. */
  readonly reach: 'one' | 'all' | 'some';
  /** Only with the verb `mirror`: the key of the target. The same grant must name the target and give the right. */
  readonly target?: string;
  /** For the refusal, if the need for this right is not obvious. */
  readonly neededFor?: string;
  /** For the refusal, if a grant of this right is not the best remedy. */
  readonly nextStep?: string;
}

/** The rights that a request needs. They are determined only if there are rules, and can depend on the present mirrors. */
export type Demands = (mirrors: MirrorSelections) => readonly Demand[];

/** Demands a right for one environment. */
export function forOne(verb: Verb, namespace: string, name: string): Demand {
  return { verb, namespace, name, reach: 'one' };
}

/** Demands a right for at least one name with a prefix. The response then contains only names with the right. */
export function forSome(verb: Verb, namespace: string, prefix: string): Demand {
  return { verb, namespace, name: prefix, reach: 'some' };
}

/** Demands a right for all names with a prefix. */
export function forAll(verb: Verb, namespace: string, prefix: string): Demand {
  return { verb, namespace, name: prefix, reach: 'all' };
}

/** Whether a scope is a prefix, and not one name. */
export function isFolder(scope: string): boolean {
  return scope === '' || scope.endsWith('/');
}

/** Demands a right for all names of a scope. */
export function forScope(verb: Verb, namespace: string, scope: string): Demand {
  return (isFolder(scope) ? forAll : forOne)(verb, namespace, scope);
}

/** Demands a right for the whole cluster. */
export function forCluster(verb: Verb): readonly Demand[] {
  return [{ verb, namespace: everyNamespace, name: '', reach: 'all' }];
}

/** Whether the demand is for a verb that no scope limits. */
export function isForCluster({ verb }: Demand): boolean {
  return isClusterVerb(verb);
}
