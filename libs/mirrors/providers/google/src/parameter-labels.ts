import { createHash } from 'node:crypto';

import type { Stamp, StampOwner } from '@env-cli/mirroring';
import { userOwner } from '@env-cli/outbox';

import { labelHash } from './label-hash.ts';
import { labelsMax } from './obstacles.ts';

/**
 * The labels of a parameter. Parameters have no annotations and no etag. Values of labels are short and in lower case, so they contain hashes
 * and hexadecimal digits.
 */
export const mirrorLabel = 'env-cli-mirror';
const stampLabel = 'env-cli-stamp';
/** The ID of the version with the value of the mirror. Readers use this label, or `latest`. */
export const liveLabel = 'env-cli-live';
/** A hash of the ID of the version that the mirror took over from another program. */
const adoptedLabel = 'env-cli-adopted';
/** Followed by a number: a part of the name of the environment. */
const nameLabel = 'env-cli-name-';
/** Followed by a number: a part of the cluster and the mirror. Versions up to 0.5.0 wrote only their hash. */
const ownerLabel = 'env-cli-owner-';
const originLabel = 'env-cli-origin';
/** Followed by a number: a part of the types of the fields. These labels are optional. */
const typesLabel = 'env-cli-types-';

/** Maximum number of labels of a mirror: 5 single ones, 3 for an environment that fits the name of a parameter, and 6 for the owner. */
export const stampLabelsMax = 14;

/** Maximum length of a part, in hexadecimal digits. A label can have 63 characters. */
const partDigitsMax = 62;
/** Number of digits of the keyed hash in an ID. The whole ID must fit into a label. */
const hashDigits = 24;

export type Labels = Readonly<Record<string, string>>;

/** The ID of the version with the value of a stamp. The same value of a revision has the same ID on every member. */
export function versionIdOf({ epoch, revision, valueHash }: Stamp): string {
  return `r${epoch}-${revision}-${valueHash.slice(0, hashDigits)}`;
}

/** Another ID for the value of a stamp, if the version `newest` follows the one with the usual ID. It has the same form. */
export function repeatedVersionIdOf(stamp: Stamp, newest: string): string {
  return versionIdOf({ ...stamp, valueHash: createHash('sha256').update(`${stamp.valueHash} ${newest}`).digest('hex') });
}

/** Whether a mirror created the version. */
export function isMirrorVersion(id: string): boolean {
  return /^r\d+-\d+-[0-9a-f]{24}$/.test(id);
}

/** Whether a label can contain the ID of a version. IDs of other programs can have upper-case letters. */
export function fitsLabel(id: string): boolean {
  return /^[a-z0-9_-]{1,63}$/.test(id);
}

/** The labels of an owned parameter. `live` is null until it has a version whose ID fits a label. */
export function ownerLabelsOf(stamp: Stamp, live: string | null): Labels {
  return {
    [mirrorLabel]: ownerHash(stamp),
    [stampLabel]: versionIdOf(stamp),
    ...partsOf(nameLabel, stamp.environment),
    ...partsOf(ownerLabel, `${stamp.clusterId} ${stamp.mirror}`),
    ...partsOf(typesLabel, stamp.fieldTypes ?? ''),
    ...(stamp.origin && { [originLabel]: stamp.origin }),
    ...(live === null ? {} : { [liveLabel]: live }),
  };
}

/** The label for a version that the mirror takes over. A version of a mirror leaves the labels as they are. */
export function adoptedLabelsOf(labels: Labels, id: string): Labels {
  if (id !== '' && !isMirrorVersion(id)) return { [adoptedLabel]: labelHash(id) };
  const adopted = labels[adoptedLabel];
  return adopted === undefined ? {} : { [adoptedLabel]: adopted };
}

/** Whether a withdrawal deletes the version: a mirror created it or took it over. */
export function isOwnVersion(id: string, labels: Labels): boolean {
  return isMirrorVersion(id) || labels[adoptedLabel] === labelHash(id) || labels[liveLabel] === id;
}

/** The ID of the version with the value of the mirror; empty if an adopted one is deleted. Undefined: the first write is not complete. */
export function labelledVersionOf(labels: Labels, ids: readonly string[]): string | undefined {
  return labels[liveLabel] ?? (hasAdopted(labels) ? (ids.find((id) => labelHash(id) === labels[adoptedLabel]) ?? '') : undefined);
}

/** Whether the mirror took over a version of another program. */
export function hasAdopted(labels: Labels): boolean {
  return labels[adoptedLabel] !== undefined;
}

/** The labels of other programs, and as many of those of the owner as Google accepts. */
export function mergedLabelsOf(existing: Labels, owner: Labels): Labels {
  const all = Object.entries({ ...foreignLabelsOf(existing), ...owner });
  return Object.fromEntries(all.length <= labelsMax ? all : all.filter(([name]) => !name.startsWith(typesLabel)));
}

/** Removes the labels of mirrors, so that those of other programs are left. */
export function foreignLabelsOf(labels: Labels): Labels {
  return Object.fromEntries(Object.entries(labels).filter(([name]) => !name.startsWith('env-cli-')));
}

/**
 * The stamp in the labels; null if there is none. `valueHash` is the hash of the value of the parameter, because the labels contain only a part of
 * the hash. Cluster and mirror are empty if the labels have only the hash of another owner.
 */
export function stampOf(labels: Labels, owner: StampOwner, valueHash: string | null): Stamp | null {
  const [, epoch, revision, digits = ''] = /^r(\d+)-(\d+)-([0-9a-f]+)$/.exec(labels[stampLabel] ?? '') ?? [];
  const mirror = labels[mirrorLabel];
  if (epoch === undefined || revision === undefined || mirror === undefined) return null;
  const [clusterId = '', name = ''] = joined(ownerLabel, labels).split(' ');
  const known = [owner, { ...owner, mirror: userOwner }, { clusterId, mirror: name }].find((each) => ownerHash(each) === mirror);
  const origin = labels[originLabel];
  return {
    clusterId: known?.clusterId ?? '',
    mirror: known?.mirror ?? '',
    ...((origin === 'created' || origin === 'adopted') && { origin }),
    ...(joined(typesLabel, labels) && { fieldTypes: joined(typesLabel, labels) }),
    epoch: Number(epoch),
    revision: Number(revision),
    environment: joined(nameLabel, labels),
    valueHash: valueHash?.startsWith(digits) === true ? valueHash : digits,
  };
}

/** A filter for the parameters of a mirror. */
export function parameterFilterOf(owner: StampOwner): string {
  return `labels.${mirrorLabel}=${ownerHash(owner)}`;
}

function partsOf(label: string, text: string): Labels {
  const parts =
    Buffer.from(text)
      .toString('hex')
      .match(new RegExp(`.{1,${partDigitsMax}}`, 'g')) ?? [];
  return Object.fromEntries(parts.map((part, index) => [`${label}${index}`, part]));
}

function joined(label: string, labels: Labels): string {
  let digits = '';
  for (let index = 0; labels[`${label}${index}`] !== undefined; index++) digits += labels[`${label}${index}`];
  return Buffer.from(digits, 'hex').toString();
}

function ownerHash({ clusterId, mirror }: StampOwner): string {
  return labelHash(`${clusterId}/${mirror}`);
}
