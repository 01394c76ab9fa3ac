import {
  coveredNamesOf,
  isFolderScope,
  isOwn,
  type MirrorDefinition,
  type ObservedKey,
  type ProtectedScope,
  scopesOver,
  selectablePart,
  type Stamp,
  type StampOwner,
  StoredNames,
} from '@env-cli/mirroring';

import type { MirrorRecord, OutboxSource } from './ports.ts';
import type { CloudProvider } from './provider.ts';

/** Environments of a protected folder that are compared with a similar name. With more, the name counts as sharing a place. */
const comparedMax = 10_000;
/** Names whose places are remembered for one mirror. */
const rememberedMax = 5_000;

const anyVariable = [{ name: 'A', value: Uint8Array.of(0x30), secret: false }];

/** The places of environments at the target of one mirror. Two environments with a common place reach the same programs. */
class Places {
  readonly #render: CloudProvider['render'];
  readonly #known = new Map<string, readonly string[]>();

  constructor(render: CloudProvider['render']) {
    this.#render = render;
  }

  /** The workloads or the object of an environment. If each variable has its own object, that of one variable stands for all. */
  of(environment: string): readonly string[] {
    let places = this.#known.get(environment);
    if (places !== undefined) return places;
    if (this.#known.size === rememberedMax) this.#known.clear();
    places = this.#render(environment, anyVariable).map(({ key }) => key);
    this.#known.set(environment, places);
    return places;
  }

  /** False if no name with this prefix can have one of the places. It ignores case, because an adopted name keeps its own. */
  canBeAmong(prefix: string, places: readonly string[]): boolean {
    const [first, second] = [this.of(`${prefix}a`), this.of(`${prefix}b`)];
    // A prefix without a final `/` can itself be a name.
    if (!isFolderScope(prefix) && this.of(prefix).some((key) => places.includes(key))) return true;
    return first.some((key, at) => {
      const start = commonStart(key, second[at] ?? '').toLowerCase();
      return places.some((place) => place.toLowerCase().startsWith(start));
    });
  }
}

export interface PrecedenceOptions {
  readonly mirror: MirrorRecord;
  readonly provider: CloudProvider;
  readonly source: OutboxSource;
  /** The IDs in the stamps that this cluster writes. */
  readonly clusterIds: readonly string[];
  /** Opens the target of another mirror, without a call. Null if its options are not valid. */
  readonly openOther: (definition: MirrorDefinition) => CloudProvider | null;
}

/**
 * The rule for environments that meet at a target: a place belongs to those that need the most approvals. A mirror changes nothing for the
 * others. Stores and platforms fold names, so `shop/api-prod` and `shop/api/prod` can meet, and several mirrors can reach one workload.
 */
export class Precedence {
  readonly #options: PrecedenceOptions;
  readonly #places: Places;

  constructor(options: PrecedenceOptions) {
    this.#options = options;
    this.#places = new Places((...parameters) => options.provider.render(...parameters));
  }

  /**
   * An environment that needs more approvals, and has a place in common with this one; null if there is none. `sharers` are the stamps in its
   * workloads. They show the mirrors of other regions and deleted ones. The state shows environments that were not delivered yet.
   */
  async superiorOf(
    environment: string,
    protections: readonly ProtectedScope[],
    sharers: readonly Stamp[],
  ): Promise<string | null> {
    const { mirror } = this.#options;
    const own = approvalsOf(protections, mirror.namespace, environment);
    const stricter = protections.filter(({ approvals }) => approvals > own);
    if (stricter.length === 0) return null;
    // An administrator has deleted the mirror if it has a protected environment, and all of its environments leave together.
    const leavesToo = (stamp: Stamp): boolean =>
      mirror.deleting && stamp.mirror === `${mirror.namespace}/${mirror.definition.name}`;
    for (const stamp of sharers.filter((each) => !leavesToo(each))) {
      const sharer = await this.#inCluster(stamp);
      if (approvalsOfStamp(stricter, sharer) > own) return sharer.environment;
    }
    // The environment has left the prefix, and may have no name in the store.
    if (!environment.startsWith(mirror.definition.adoption?.omittedPrefix ?? '')) return null;
    const wanted = this.#places.of(environment);
    const ofOwn = mirror.deleting ? null : await this.#firstAt(wanted, mirror, this.#places, stricter);
    return ofOwn ?? (await this.#firstOfOthersAt(wanted, stricter));
  }

  /** Whether an environment can take the variables of a stamp in a workload. The protections of another cluster are unknown here. */
  async outranks(environment: string, other: Stamp, protections: readonly ProtectedScope[]): Promise<boolean> {
    const { mirror, clusterIds } = this.#options;
    const own = approvalsOf(protections, mirror.namespace, environment);
    if (own === 0 || !clusterIds.includes(other.clusterId)) return false;
    return approvalsOfStamp(protections, await this.#inCluster(other)) < own;
  }

  /** The stamps of a mirror that has adopted its target contain the target's names of environments. */
  async #inCluster(stamp: Stamp): Promise<Stamp> {
    const { mirror, source, clusterIds } = this.#options;
    if (!clusterIds.includes(stamp.clusterId)) return stamp;
    const isWriter = ({ namespace, definition }: MirrorRecord): boolean => stamp.mirror === `${namespace}/${definition.name}`;
    const adoption = (isWriter(mirror) ? mirror : (await source.mirrors()).find(isWriter))?.definition.adoption;
    return { ...stamp, environment: (adoption && new StoredNames(adoption).inCluster(stamp.environment)) ?? stamp.environment };
  }

  async #firstOfOthersAt(wanted: readonly string[], stricter: readonly ProtectedScope[]): Promise<string | null> {
    const { mirror, provider, source, openOther } = this.#options;
    const { platform } = provider.limits;
    if (platform === undefined) return null;
    for (const other of await source.mirrors()) {
      if (other.id === mirror.id || other.definition.provider !== mirror.definition.provider) continue;
      const opened = openOther(other.definition);
      try {
        if (opened?.limits.platform !== platform) continue;
        const found = await this.#firstAt(wanted, other, new Places((...parameters) => opened.render(...parameters)), stricter);
        if (found !== null) return found;
      } finally {
        await opened?.close();
      }
    }
    return null;
  }

  /** The first environment of these scopes that a mirror delivers to a wanted place. It reads the state only for names that are similar. */
  async #firstAt(
    wanted: readonly string[],
    { id, namespace, definition }: MirrorRecord,
    places: Places,
    scopes: readonly ProtectedScope[],
  ): Promise<string | null> {
    const isAtWanted = (name: string): boolean => places.of(name).some((place) => wanted.includes(place));
    for (const each of scopes) {
      const range = each.namespace === namespace ? selectablePart(each.scope, coveredNamesOf(definition)) : null;
      if (range === null) continue;
      if (!(range.isPrefix ? places.canBeAmong(range.names, wanted) : isAtWanted(range.names))) continue;
      // A protected name keeps its place before its environment is created, and after it is deleted.
      if (!range.isPrefix && definition.labels.length === 0) return range.names;
      const { names, isComplete } = await this.#options.source.namesIn(id, range, comparedMax);
      const found = names.find(isAtWanted) ?? (isComplete ? null : `${range.names}*`);
      if (found !== null) return found;
    }
    return null;
  }
}

/** The keys that the same mirror wrote for an environment with fewer approvals. */
export function yieldedKeysOf(
  keys: readonly ObservedKey[],
  writer: StampOwner & Pick<Stamp, 'environment'>,
  protections: readonly ProtectedScope[],
): ReadonlySet<string> {
  const own = approvalsOfStamp(protections, writer);
  const yields = (stamp?: Stamp): boolean =>
    own > 0 && stamp !== undefined && isOwn(stamp, writer) && approvalsOfStamp(protections, stamp) < own;
  return new Set(keys.flatMap(({ key, stamps }) => (yields(stamps.at(-1)) ? key : [])));
}

function approvalsOfStamp(protections: readonly ProtectedScope[], stamp: Pick<Stamp, 'mirror' | 'environment'>): number {
  return approvalsOf(protections, stamp.mirror.split('/')[0]!, stamp.environment);
}

function approvalsOf(protections: readonly ProtectedScope[], namespace: string, environment: string): number {
  return Math.max(0, ...scopesOver(protections, namespace, environment).map(({ approvals }) => approvals));
}

function commonStart(a: string, b: string): string {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return a.slice(0, length);
}
