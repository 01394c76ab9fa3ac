import { createHash } from 'node:crypto';

import type { Stamp, StampOwner } from '@env-cli/mirroring';

import { labelHash } from './label-hash.ts';

/**
 * The labels of a parameter. Parameters have no annotations and no etag. Values of labels are short and in lower case, so they contain hashes
 * and hexadecimal digits.
 */
const mirrorLabel = 'env-cli-mirror';
const stampLabel = 'env-cli-stamp';
/** The ID of the version with the value of the mirror. Readers use this label, or `latest`. */
export const liveLabel = 'env-cli-live';
/** A hash of the ID of the version that the mirror took over from another program. */
const adoptedLabel = 'env-cli-adopted';
/** Followed by a number: a part of the name of the environment. */
const nameLabel = 'env-cli-name-';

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

/** The labels of an owned parameter. `live` is null until its first version exists. */
export function ownerLabelsOf(stamp: Stamp, live: string | null): Labels {
  const parts =
    Buffer.from(stamp.environment)
      .toString('hex')
      .match(new RegExp(`.{1,${partDigitsMax}}`, 'g')) ?? [];
  return {
    [mirrorLabel]: ownerHash(stamp),
    [stampLabel]: versionIdOf(stamp),
    ...Object.fromEntries(parts.map((part, index) => [`${nameLabel}${index}`, part])),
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

/** Removes the labels of mirrors, so that those of other programs are left. */
export function foreignLabelsOf(labels: Labels): Labels {
  return Object.fromEntries(Object.entries(labels).filter(([name]) => !name.startsWith('env-cli-')));
}

/**
 * The stamp in the labels; null if there is none. `valueHash` is the hash of the value of the parameter, because the labels contain only a part of
 * the hash. The stamp of another mirror names no mirror.
 */
export function stampOf(labels: Labels, owner: StampOwner, valueHash: string | null): Stamp | null {
  const [, epoch, revision, digits = ''] = /^r(\d+)-(\d+)-([0-9a-f]+)$/.exec(labels[stampLabel] ?? '') ?? [];
  const mirror = labels[mirrorLabel];
  if (epoch === undefined || revision === undefined || mirror === undefined) return null;
  const isOwn = mirror === ownerHash(owner);
  return {
    clusterId: isOwn ? owner.clusterId : '',
    mirror: isOwn ? owner.mirror : '',
    epoch: Number(epoch),
    revision: Number(revision),
    environment: environmentOf(labels),
    valueHash: valueHash?.startsWith(digits) === true ? valueHash : digits,
  };
}

/** A filter for the parameters of a mirror. */
export function parameterFilterOf(owner: StampOwner): string {
  return `labels.${mirrorLabel}=${ownerHash(owner)}`;
}

function environmentOf(labels: Labels): string {
  let name = '';
  for (let index = 0; labels[`${nameLabel}${index}`] !== undefined; index++) name += labels[`${nameLabel}${index}`];
  return Buffer.from(name, 'hex').toString();
}

function ownerHash({ clusterId, mirror }: StampOwner): string {
  return labelHash(`${clusterId}/${mirror}`);
}
