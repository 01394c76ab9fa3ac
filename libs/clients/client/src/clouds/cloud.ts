import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampDate } from '@bufbuild/protobuf/wkt';
import {
  CloudDifference as WireDifference,
  CloudOwner as WireOwner,
  type CloudPlaceSchema,
  type CloudEnvironment as WireEnvironment,
  type CloudVariable as WireVariable,
  type CloudVariableDifference as WireVariableDifference,
} from '@env-cli/wire';

import { numberOf } from '../encoding/numbers.ts';
import type { MirrorTarget } from '../mirrors/mirror-target.ts';
import { wireTarget } from '../mirrors/target-codec.ts';

/** A place in a cloud: the target of an existing mirror, or the target that a mirror to this place would have. */
export type CloudPlace = { readonly mirror: string } | { readonly target: MirrorTarget };

/** The owner of an environment in a store: no mirror, a mirror of this cluster, one of another cluster, or one that the store does not name. */
export type CloudOwner = 'none' | 'mirror' | 'other-cluster' | 'unknown-mirror';

/** An environment of a store, without its variables. */
export interface CloudEnvironment {
  readonly name: string;
  /** Number of objects in the store. */
  readonly objectCount: number;
  /** The last change; null if the store does not report it. */
  readonly changeTime: Date | null;
  readonly owner: CloudOwner;
  /** The mirror that owns the environment, as `NAMESPACE/NAME`. Empty if there is none. */
  readonly mirror: string;
}

/** A variable of a store. */
export interface CloudVariable {
  readonly name: string;
  /** The value; null for a secret in the masked view. */
  readonly value: string | null;
  /** False only if the store keeps the value unencrypted. */
  readonly secret: boolean;
  /** Length of the value in bytes. */
  readonly valueBytes: number;
  /** The name of the object in the store. */
  readonly key: string;
}

/** The difference of a variable between a store and the cluster. */
export type CloudDifference = 'equal' | 'changed' | 'only-in-store' | 'only-in-cluster';

/** A variable and its difference. */
export interface CloudVariableDifference {
  readonly name: string;
  readonly difference: CloudDifference;
  /** Whether the variable is a secret in the cluster, or would become one with an import. */
  readonly secret: boolean;
}

const owners: Readonly<Record<WireOwner, CloudOwner>> = {
  [WireOwner.UNSPECIFIED]: 'none',
  [WireOwner.MIRROR]: 'mirror',
  [WireOwner.OTHER_CLUSTER]: 'other-cluster',
  [WireOwner.UNKNOWN_MIRROR]: 'unknown-mirror',
};

const differences: Readonly<Record<WireDifference, CloudDifference>> = {
  // Never sent.
  [WireDifference.UNSPECIFIED]: 'changed',
  [WireDifference.EQUAL]: 'equal',
  [WireDifference.CHANGED]: 'changed',
  [WireDifference.ONLY_IN_STORE]: 'only-in-store',
  [WireDifference.ONLY_IN_CLUSTER]: 'only-in-cluster',
};

export function wirePlace(place: CloudPlace): MessageInitShape<typeof CloudPlaceSchema> {
  return 'mirror' in place
    ? { place: { case: 'mirror', value: place.mirror } }
    : { place: { case: 'target', value: { provider: wireTarget(place.target) } } };
}

export function cloudEnvironmentOf({ name, objectCount, changeTime, owner, mirror }: WireEnvironment): CloudEnvironment {
  return {
    name,
    objectCount: numberOf(objectCount),
    changeTime: changeTime === undefined ? null : timestampDate(changeTime),
    owner: owners[owner] ?? 'none',
    mirror,
  };
}

export function cloudVariableOf({ name, value, secret, valueBytes, key }: WireVariable): CloudVariable {
  return { name, value: value ?? null, secret, valueBytes: numberOf(valueBytes), key };
}

export function differenceOf({ name, difference, secret }: WireVariableDifference): CloudVariableDifference {
  return { name, difference: differences[difference] ?? 'changed', secret };
}

/** An object of a store that a call leaves alone. */
export interface SkippedObject {
  readonly key: string;
  /** A phrase after the key, such as `is managed by CloudFormation`. */
  readonly reason: string;
}

export function skippedObjectOf({ key, reason }: SkippedObject): SkippedObject {
  return { key, reason };
}
