import type { Grant, GrantInput } from './grant.ts';
import { everyNamespace, isWholeCluster, type Scope } from './scope.ts';
import { bitOf, isClusterVerb, setOf, type Verb, type VerbSet, verbsOf } from './verbs.ts';

/** One environment, or a part of the cluster that a request selects. */
export interface Place {
  readonly namespace: string;
  readonly name: string;
}

/** Some names of one namespace: one name, or all with a prefix. */
export interface NameRange {
  readonly names: string;
  readonly isPrefix: boolean;
}

type VerbsByNames = Map<string, VerbSet>;

/** Number of scopes up to which comparing a name with each of them takes less time than a lookup for each of its segments. */
const comparedScopesMax = 4;

/** The rights of one identity by one version of the rules. A decision needs at most one lookup for each segment of a name. */
export class Rights {
  /** The grants of the identity, sorted by their keys. */
  readonly grants: readonly Grant[];
  readonly #byNamespace = new Map<string, VerbsByNames>();
  #cluster: VerbSet = 0;

  constructor(grants: readonly Grant[]) {
    this.grants = grants;
    for (const grant of grants) {
      const set = setOf(verbsOf(grant.role));
      if (isWholeCluster(grant)) this.#cluster |= set;
      let names = this.#byNamespace.get(grant.namespace);
      if (names === undefined) this.#byNamespace.set(grant.namespace, (names = new Map()));
      names.set(grant.names, (names.get(grant.names) ?? 0) | set);
    }
  }

  /** Whether the identity has a verb that applies to the whole cluster. */
  allowsCluster(verb: Verb): boolean {
    return (this.#cluster & bitOf(verb)) !== 0;
  }

  allows(verb: Verb, { namespace, name }: Place): boolean {
    const bit = bitOf(verb);
    return (
      hasVerb(this.#byNamespace.get(namespace), bit, name, true) ||
      hasVerb(this.#byNamespace.get(everyNamespace), bit, name, true)
    );
  }

  /** Whether one grant covers all environments whose names start with `prefix`, including those of the future. */
  allowsAll(verb: Verb, { namespace, name: prefix }: Place): boolean {
    return this.#mapsOf(namespace).some((names) => hasVerb(names, bitOf(verb), prefix, false));
  }

  /** Whether the identity has a verb in a whole scope. */
  allowsScope(verb: Verb, scope: Scope): boolean {
    if (isClusterVerb(verb)) return this.allowsCluster(verb);
    const place = { namespace: scope.namespace, name: scope.names };
    return scope.names === '' || scope.names.endsWith('/') ? this.allowsAll(verb, place) : this.allows(verb, place);
  }

  /** The first verb of a grant that the identity lacks in its scope. `mirror` also if it lacks one of its targets. Null if it has all. */
  missingFor({ role, namespace, names, targets }: Omit<GrantInput, 'subject' | 'untilMs'>): Verb | null {
    const missing = verbsOf(role).find((verb) => !this.allowsScope(verb, { namespace, names }));
    if (missing !== undefined) return missing;
    // A grant for one environment allows no mirror, but it allows calls to the stores at its targets.
    const isPrefix = names === '' || names.endsWith('/');
    const hasTarget = (target: string): boolean =>
      isPrefix ? this.allowsTarget({ namespace, name: names }, target) : this.allowsTargetFromAny(namespace, target);
    return targets.every(hasTarget) ? null : 'mirror';
  }

  /** The rights that last until a time in milliseconds since 1970, or for ever if it is 0. */
  lastingUntil(untilMs: number): Rights {
    return new Rights(this.grants.filter((own) => own.untilMs === 0 || (untilMs > 0 && own.untilMs >= untilMs)));
  }

  /** Whether the identity has the verb for any environment of the namespace. */
  allowsAny(verb: Verb, namespace: string): boolean {
    return this.scopesOf(verb, { namespace, name: '' }).length > 0;
  }

  /** The parts of the names with a prefix for which the identity has the verb, sorted and without overlaps. */
  scopesOf(verb: Verb, place: Place): readonly NameRange[] {
    if (this.allowsAll(verb, place)) return [{ names: place.name, isPrefix: true }];
    const found = new Set<string>();
    for (const names of this.#mapsOf(place.namespace)) {
      for (const [scope, set] of names) if ((set & bitOf(verb)) !== 0 && scope.startsWith(place.name)) found.add(scope);
    }
    const ranges: NameRange[] = [];
    for (const names of [...found].toSorted()) {
      const last = ranges.at(-1);
      if (last?.isPrefix !== true || !names.startsWith(last.names)) ranges.push({ names, isPrefix: names.endsWith('/') });
    }
    return ranges;
  }

  /** The grant that gives a verb for one environment, for messages. */
  grantThatAllows(verb: Verb, { namespace, name }: Place): Grant | null {
    return (
      this.grants.find(
        (grant) =>
          verbsOf(grant.role).includes(verb) &&
          (isClusterVerb(verb)
            ? isWholeCluster(grant)
            : (grant.namespace === everyNamespace || grant.namespace === namespace) && coversName(grant.names, name)),
      ) ?? null
    );
  }

  /** Whether the identity can create a mirror from a whole selection to a target. One grant must allow both. */
  allowsTarget(selection: Place, targetKey: string): boolean {
    return this.#grantsToTarget(targetKey).some((grant) => new Rights([grant]).allowsAll('mirror', selection));
  }

  /** Whether the identity can create a mirror from any environment of a namespace to a target. */
  allowsTargetFromAny(namespace: string, targetKey: string): boolean {
    return this.#grantsToTarget(targetKey).some((grant) => grant.namespace === everyNamespace || grant.namespace === namespace);
  }

  #grantsToTarget(targetKey: string): Grant[] {
    return this.grants.filter(
      ({ role, targets }) =>
        verbsOf(role).includes('mirror') && (role === 'admin' || targets.some((target) => coversTarget(target, targetKey))),
    );
  }

  #mapsOf(namespace: string): VerbsByNames[] {
    const [own, every] = [this.#byNamespace.get(namespace), this.#byNamespace.get(everyNamespace)];
    if (namespace === everyNamespace || own === undefined) return every === undefined ? [] : [every];
    return every === undefined ? [own] : [own, every];
  }
}

function hasVerb(names: VerbsByNames | undefined, bit: VerbSet, name: string, isWholeName: boolean): boolean {
  if (names === undefined) return false;
  if (isWholeName && names.size <= comparedScopesMax) {
    for (const [scope, set] of names) if ((set & bit) !== 0 && coversName(scope, name)) return true;
    return false;
  }
  if (((names.get('') ?? 0) & bit) !== 0) return true;
  for (let end = name.indexOf('/'); end >= 0; end = name.indexOf('/', end + 1)) {
    if (((names.get(name.slice(0, end + 1)) ?? 0) & bit) !== 0) return true;
  }
  return isWholeName && ((names.get(name) ?? 0) & bit) !== 0;
}

/** Whether the names of a scope contain a name. */
export function coversName(names: string, name: string): boolean {
  return names === '' || (names.endsWith('/') ? name.startsWith(names) : name === names);
}

function coversTarget(target: string, targetKey: string): boolean {
  return target.endsWith('/') ? targetKey.startsWith(target) : targetKey === target;
}
