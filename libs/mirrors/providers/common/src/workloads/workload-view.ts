import { isOwnFor, type Stamp, type StampOwner } from '@env-cli/mirroring';
import { contentHash, type KeyedHash } from '@env-cli/outbox';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import { blobOf } from '../rendering.ts';
import type { PlatformWorkload, WorkloadRollout } from './workload-platform.ts';
import { markerHashLength, markerOf, markerPrefix, markerText, type WorkloadMarker } from './workload-marker.ts';

/** The variable that describes the variables of a mirror and environment in a workload. */
export function markerNameOf(owner: StampOwner, environment: string, hash: KeyedHash): string {
  return `${markerPrefix}${hash(encodeUtf8(`${owner.mirror}\0${environment}`))
    .slice(0, markerHashLength)
    .toUpperCase()}`;
}

/** The markers of all mirrors in the variables of a workload. */
export function markersIn(variables: PlatformWorkload['variables']): readonly WorkloadMarker[] {
  return [...variables].flatMap(([name, value]) => (name.startsWith(markerPrefix) ? (markerOf(value) ?? []) : []));
}

/** A workload from the point of view of one mirror and environment. */
export class WorkloadView<Workload extends PlatformWorkload = PlatformWorkload> {
  readonly workload: Workload;
  readonly markerName: string;
  /** Null: the workload has no variables of the mirror. */
  readonly marker: WorkloadMarker | null;
  readonly #hash: KeyedHash;
  readonly #yielding: ReadonlyMap<string, WorkloadMarker>;

  /** `yielding` has the markers, by their variables, of the environments from which this one can take variables. */
  constructor(
    workload: Workload,
    owner: StampOwner,
    environment: string,
    hash: KeyedHash,
    yielding: ReadonlyMap<string, WorkloadMarker> = new Map(),
  ) {
    this.#yielding = yielding;
    this.workload = workload;
    const name = markerNameOf(owner, environment, hash);
    // The mirror of an earlier home has named the marker with another hash key.
    const isOwnMarker = (each: string): boolean =>
      each.startsWith(markerPrefix) && isOwnFor(markerOf(workload.variables.get(each))?.stamp, owner, environment);
    this.markerName = [name, ...workload.variables.keys()].find(isOwnMarker) ?? name;
    const marker = markerOf(workload.variables.get(this.markerName));
    this.marker = isOwnFor(marker?.stamp, owner, environment) ? marker : null;
    this.#hash = hash;
  }

  /** The variables of the mirror. Null: the platform does not show one of them. */
  get delivered(): ReadonlyMap<string, string> | null {
    const delivered = new Map<string, string>();
    for (const name of this.marker?.names ?? []) {
      const value = this.workload.variables.get(name);
      if (value === null) return null;
      if (value !== undefined) delivered.set(name, value);
    }
    return delivered;
  }

  /** The keyed hash of the variables of the mirror. If the platform hides values, it can only show that a variable is missing or became visible. */
  get valueHash(): string {
    const { delivered, marker } = this;
    if (delivered !== null) return this.hashOf(contentOf(delivered), marker?.attributes ?? '');
    const { variables, hidesValues = false, references = new Set() } = this.workload;
    const isOwn = (name: string) => !references.has(name) && !(hidesValues && variables.get(name));
    const isUnchanged = marker!.names.every((name) => variables.has(name) && isOwn(name));
    return isUnchanged ? marker!.stamp.valueHash : '';
  }

  /** The wanted variables that the workload has without the mirror. */
  othersIn(wanted: ReadonlyMap<string, string>): readonly string[] {
    const own = new Set(this.marker?.names);
    return [...wanted.keys()].filter((name) => this.workload.variables.has(name) && !own.has(name));
  }

  /** Those of {@link othersIn} that have another value. */
  conflictsWith(wanted: ReadonlyMap<string, string>): readonly string[] {
    return this.othersIn(wanted).filter((name) => this.workload.variables.get(name) !== wanted.get(name));
  }

  /** The markers of other environments and mirrors. */
  get otherMarkers(): readonly WorkloadMarker[] {
    return markersIn(new Map([...this.workload.variables].filter(([name]) => name !== this.markerName)));
  }

  /** The wanted variables that belong to another environment or mirror, and the first of these. Null: there are none. */
  sharedWith(
    wanted: ReadonlyMap<string, string>,
  ): { readonly names: readonly string[]; readonly environment: string; readonly mirror: string } | null {
    const yielded = new Set([...this.#yielding.values()].flatMap(({ names }) => names));
    for (const { stamp, names } of this.otherMarkers) {
      const shared = names.filter((name) => wanted.has(name) && !yielded.has(name));
      if (shared.length > 0) return { names: shared, environment: stamp.environment, mirror: stamp.mirror };
    }
    return null;
  }

  /** Whether a yielding environment has added a variable to the workload. */
  isYielded(name: string): boolean {
    return [...this.#yielding.values()].some(({ names, kept }) => names.includes(name) && !kept.includes(name));
  }

  /** Whether the bytes of a key contain a variable of a yielding environment. */
  takesVariablesFor(bytes: Uint8Array): boolean {
    return this.#yielding.size > 0 && this.markersWithout(variablesIn(bytes)).length > 0;
  }

  /** New values for the markers of yielding environments, so that their withdrawals do not remove the wanted variables. */
  markersWithout(wanted: ReadonlyMap<string, string>): readonly (readonly [name: string, text: string])[] {
    const rest = (names: readonly string[]) => names.filter((name) => !wanted.has(name));
    return [...this.#yielding].flatMap(([markerName, marker]) => {
      const names = rest(marker.names);
      if (names.length === marker.names.length) return [];
      const shown = new Map(names.map((name) => [name, this.workload.variables.get(name) ?? '']));
      const isHidden = names.some((name) => this.workload.variables.get(name) === null);
      // With the old hash, the other variables would count as drift.
      const stamp = isHidden ? marker.stamp : { ...marker.stamp, valueHash: this.hashOf(contentOf(shown), marker.attributes) };
      return [[markerName, markerText({ ...marker, stamp, names, kept: rest(marker.kept) })] as const];
    });
  }

  /** Whether the last change of the workload was the write that the marker describes. Null: the platform does not say. */
  get isLastChangeOurs(): boolean | null {
    const { replaced } = this.workload;
    return replaced === null ? null : replaced === this.marker?.replaced;
  }

  /** What became of the mirror's write. A later change by another program says nothing about it. */
  rolloutAt(nowMs: number, timeoutMs: number): WorkloadRollout {
    const { rollout } = this.workload;
    if (this.marker === null || rollout.state === 'healthy' || this.isLastChangeOurs === false)
      return { ...rollout, state: 'healthy' };
    const allowedMs = timeoutMs + (rollout.plannedWaitMs ?? 0);
    const isLate = rollout.state === 'progressing' && nowMs - this.marker.writtenMs > allowedMs;
    return isLate ? { state: 'failed', progress: `${rollout.progress} after ${Math.round(allowedMs / 1_000)} s` } : rollout;
  }

  hashOf(bytes: Uint8Array, attributes: string): string {
    return contentHash(this.#hash, bytes, attributes);
  }
}

/** Whether the first half of a stamp's hash, as markers contain it, belongs to a content. */
export function isContentOf(stamp: Pick<Stamp, 'valueHash'>, marked: { readonly hash: string } | null): boolean {
  return marked !== null && stamp.valueHash.startsWith(marked.hash);
}

/** The bytes of a key that contains these variables. */
export function contentOf(variables: ReadonlyMap<string, string>): Uint8Array {
  const sorted = [...variables].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return blobOf(sorted.map(([name, value]) => ({ name, value: encodeUtf8(value), secret: true })));
}

/** The variables in the bytes of a key. */
export function variablesIn(bytes: Uint8Array): ReadonlyMap<string, string> {
  return new Map(Object.entries(JSON.parse(decodeUtf8(bytes)) as Record<string, string>));
}
