import { createHash } from 'node:crypto';

import type { Stamp, StampOwner } from '@env-cli/mirroring';
import { blobOf, stampFieldsOf, stampsOf } from '@env-cli/provider-common';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

/** The prefix of all annotations and labels of mirrors. */
export const annotationPrefix = 'env-cli.io/';
/** The annotation with the names of the variables that the mirror owns, joined by commas. */
const namesAnnotation = `${annotationPrefix}variables`;
/** The annotation with the names of variables that another program added with the wanted value. The mirror never changes or removes them. */
const sharedAnnotation = `${annotationPrefix}shared-variables`;
/** The label that selects the objects of a mirror in lists. */
export const mirrorLabel = `${annotationPrefix}mirror-id`;
export const managedByLabel = 'app.kubernetes.io/managed-by';

/** The fields of every object of Kubernetes that the mirror reads. */
export interface ObjectMetadata {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly labels?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly { readonly kind: string; readonly name: string; readonly controller?: boolean }[];
  /** The fields that each client has set. The key `.` stands for a map itself. */
  readonly managedFields?: readonly { readonly manager?: string; readonly fieldsV1?: FieldSet }[];
}

interface FieldSet {
  readonly [field: string]: FieldSet;
}

/** A Secret or ConfigMap. */
export interface StoredObject {
  readonly metadata: ObjectMetadata;
  /** In Base64 for a Secret. */
  readonly data?: Readonly<Record<string, string>> | null;
  /** Further values of a ConfigMap. A mirror writes none. */
  readonly binaryData?: Readonly<Record<string, string>> | null;
  readonly type?: string;
  readonly immutable?: boolean;
}

/** Values of variables by name, in the encoding of the object. */
export type ObjectData = Readonly<Record<string, string>>;

/** The stamp of an object; undefined if no mirror owns it. */
export function stampOf({ annotations = {} }: Pick<ObjectMetadata, 'annotations'>): Stamp | undefined {
  return stampsOf((name) => annotations[`${annotationPrefix}${name}`] ?? '').at(-1);
}

/** The annotations of an object: its stamp, the names of the mirror's variables, and those of variables that another program added. */
export function annotationsOf(
  stamp: Stamp,
  names: readonly string[],
  shared: readonly string[],
): Readonly<Record<string, string>> {
  const { before: _none, ...fields } = stampFieldsOf(stamp);
  const annotations = Object.entries(fields).map(([name, value]) => [`${annotationPrefix}${name}`, value] as const);
  const sharedNames = shared.length === 0 ? {} : { [sharedAnnotation]: shared.join(',') };
  return { ...Object.fromEntries(annotations), [namesAnnotation]: names.join(','), ...sharedNames };
}

/** The part of an object that belongs to its mirror. Without a stamp, everything in it belongs to its owner. */
export function ownDataOf(object: StoredObject): ObjectData {
  return dataNamedIn(object, [namesAnnotation]);
}

/** The variables of the environment in an object: those of the mirror, and those that another program added with the wanted value. */
export function deliveredDataOf(object: StoredObject): ObjectData {
  return dataNamedIn(object, [namesAnnotation, sharedAnnotation]);
}

function dataNamedIn({ metadata, data }: StoredObject, annotations: readonly string[]): ObjectData {
  const all = data ?? {};
  if (stampOf(metadata) === undefined) return all;
  const names = annotations.flatMap((annotation) => (metadata.annotations?.[annotation] ?? '').split(','));
  return Object.fromEntries(names.flatMap((name) => (Object.hasOwn(all, name) ? [[name, all[name]!]] : [])));
}

/** A label for all objects of a mirror. The names of mirrors can be longer than a label. */
export function mirrorIdOf({ clusterId, mirror }: StampOwner): string {
  return createHash('sha256').update(`${clusterId}/${mirror}`).digest('hex').slice(0, 32);
}

/** Converts between the encodings of values in an object and in a rendered environment. */
export interface DataCodec {
  decode(value: string): Uint8Array;
  encode(value: string): string;
}

export const secretCodec: DataCodec = {
  decode: (value) => Buffer.from(value, 'base64'),
  encode: (value) => Buffer.from(value, 'utf8').toString('base64'),
};

export const configMapCodec: DataCodec = { decode: (value) => encodeUtf8(value), encode: (value) => value };

/** The data in the form in which the mirror renders an environment, so that their hashes can be compared. */
export function bytesOf(data: ObjectData, codec: DataCodec): Uint8Array {
  const variables = Object.entries(data).map(([name, value]) => ({ name, value: codec.decode(value), secret: true }));
  return blobOf(variables.toSorted((a, b) => (a.name < b.name ? -1 : 1)));
}

/** The data of a rendered environment. */
export function dataOf(bytes: Uint8Array, codec: DataCodec): ObjectData {
  const values = JSON.parse(decodeUtf8(bytes)) as Record<string, string>;
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, codec.encode(value)]));
}
