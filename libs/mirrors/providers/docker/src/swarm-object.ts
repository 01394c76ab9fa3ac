import { isOwnFor, type Manager, type Stamp, type StampOwner } from '@env-cli/mirroring';
import { managerOfTags, stampFieldsOf, stampsOf } from '@env-cli/provider-common';

/** The prefix of all labels of mirrors. */
export const labelPrefix = 'env-cli.';
/** The label with the name of the variable, because the name of the object loses its spelling. */
const variableLabel = `${labelPrefix}variable`;
/** The label of an object that another program created. Its successors have the same origin in their stamps, but not this label. */
export const originalLabel = `${labelPrefix}original`;

export type Labels = Readonly<Record<string, string>>;

/** A secret or config. Only its labels can change. */
export interface SwarmObject {
  readonly id: string;
  /** The version for a change of the labels. It increases with every change in the Swarm. */
  readonly version: number;
  readonly name: string;
  readonly labels: Labels;
  readonly createdMs: number;
  /** The driver that expands the value as a template. Undefined: there is none. */
  readonly templating: object | undefined;
  /** Null: the engine never shows the value of a secret. */
  readonly value: Uint8Array | null;
  /** Undefined: no mirror owns the object. */
  readonly stamp: Stamp | undefined;
}

/** An object that belongs to a mirror. */
export interface StampedObject extends SwarmObject {
  readonly stamp: Stamp;
}

/** An object in a response of the engine. */
export interface RawObject {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly CreatedAt: string;
  readonly Spec: { readonly Name: string; readonly Labels?: Labels | null; readonly Data?: string; readonly Templating?: object };
}

export function swarmObjectOf({ ID, Version, CreatedAt, Spec }: RawObject): SwarmObject {
  const labels = Spec.Labels ?? {};
  return {
    id: ID,
    version: Version.Index,
    name: Spec.Name,
    labels,
    templating: Spec.Templating,
    createdMs: Date.parse(CreatedAt),
    value: Spec.Data === undefined ? null : Buffer.from(Spec.Data, 'base64'),
    stamp: stampsOf((field) => labels[`${labelPrefix}${field}`] ?? '').at(-1),
  };
}

/** The labels of an object: its stamp, and the variable if it has only one. */
export function labelsOf(stamp: Stamp, variable: string | null): Labels {
  const { before: _none, ...fields } = stampFieldsOf(stamp);
  const labels = Object.entries(fields).map(([name, value]) => [`${labelPrefix}${name}`, value] as const);
  return { ...Object.fromEntries(labels), ...(variable === null ? {} : { [variableLabel]: variable }) };
}

/** The labels of other programs. */
export function foreignLabelsOf({ labels }: SwarmObject): Labels {
  return Object.fromEntries(Object.entries(labels).filter(([name]) => !name.startsWith(labelPrefix)));
}

/** Whether another program created the object. Versions up to 0.5.0 wrote no label for that. */
export function isOriginal({ name, labels }: SwarmObject): boolean {
  return labels[originalLabel] !== undefined || !endsWithRevision(name);
}

/** The other system that manages an object; undefined if there is none. */
export function managerOf({ labels }: SwarmObject): Manager | undefined {
  return labels['com.docker.stack.namespace'] === undefined
    ? managerOfTags(labels)
    : { name: 'docker stack', writesValue: false };
}

/** The variable that the mirror wrote; null if the object has no label with its name. */
export function variableIn({ labels }: SwarmObject): string | null {
  return labels[variableLabel] ?? null;
}

/** The end of the names that a mirror gives to its objects. */
const revisionEnd = /-r\d+(\.\d+)?$/;

/** The name of an object without its revision, in the spelling of keys. */
export function keyOf({ name }: Pick<SwarmObject, 'name'>): string {
  return name.toLowerCase().replace(revisionEnd, '');
}

/** Whether the name of a key could be mistaken for an object of another key. */
export function endsWithRevision(key: string): boolean {
  return revisionEnd.test(key);
}

/**
 * The name of a new object, such as `shop-r42`. The name can exist already: after a restore of the cluster, or if another program replaced the
 * object. Then the new one is `shop-r42.2`.
 */
export function nameOfRevision(key: string, revision: number, existing: readonly SwarmObject[]): string {
  const taken = new Set(existing.map(({ name }) => name.toLowerCase()));
  const name = `${key}-r${revision}`;
  if (!taken.has(name)) return name;
  for (let count = 2; ; count++) if (!taken.has(`${name}.${count}`)) return `${name}.${count}`;
}

/** The objects with the name of one key. */
export interface KeyObjects {
  readonly key: string;
  /** The objects of the mirror for this environment, oldest first. The last one is current. */
  readonly own: readonly StampedObject[];
  /** The objects of other programs, mirrors and environments, oldest first. */
  readonly others: readonly SwarmObject[];
}

/** Compares the age of two objects: by their stamps, and then by their creation. An object without a stamp is older than any other. */
export function compareAge(a: SwarmObject, b: SwarmObject): number {
  const { epoch = 0, revision = 0 } = a.stamp ?? {};
  return epoch - (b.stamp?.epoch ?? 0) || revision - (b.stamp?.revision ?? 0) || a.version - b.version;
}

/** Groups objects by key, oldest first. */
export function groupedByKey(objects: readonly SwarmObject[]): ReadonlyMap<string, readonly SwarmObject[]> {
  const groups = new Map<string, SwarmObject[]>();
  for (const object of objects.toSorted(compareAge)) {
    const key = keyOf(object);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [object]);
    else group.push(object);
  }
  return groups;
}

/** Separates the objects of a mirror for one environment from all others with the same keys. */
export function keyObjectsOf(
  objects: readonly SwarmObject[],
  owner: StampOwner,
  environment: string,
): ReadonlyMap<string, KeyObjects> {
  const isOwned = (object: SwarmObject): object is StampedObject => isOwnFor(object.stamp, owner, environment);
  const groups = [...groupedByKey(objects)];
  return new Map(
    groups.map(([key, all]) => [key, { key, own: all.filter(isOwned), others: all.filter((each) => !isOwned(each)) }]),
  );
}
