import { clusterSpellingOf, type MirrorDefinition } from '@env-cli/mirroring';
import type { Mirror } from '@env-cli/wire';

import { invalid } from '../../../calls/errors/refusal.ts';

/** Maximum length of the name of an environment in a store. */
const nameLengthMax = 1_024;

export const storedNameRule =
  'must consist of segments with letters, digits and _.-, separated by /, and no segment can start with a dot';

/** Stores accept names of environments that the cluster does not. A name becomes a part of paths, so a segment must not start with a dot. */
export function isStoredName(name: string): boolean {
  return name.length <= nameLengthMax && /^[A-Za-z0-9_-][A-Za-z0-9_.-]*(?:\/[A-Za-z0-9_-][A-Za-z0-9_.-]*)*$/.test(name);
}

/** A mirror can also remember names such as `West Europe` or `config/shop,prod`. */
export function isSpelling(name: string): boolean {
  return isStoredName(name.replaceAll(/(?<=[^/])[ @+=,]/g, '-'));
}

/**
 * Converts the adoption of a request. Without one, a mirror keeps its own. It always keeps
 * its names, because it would not find its keys under others.
 */
export function adoptionOf(mirror: Mirror, current: MirrorDefinition | null): Pick<MirrorDefinition, 'adoption'> {
  const requested = mirror.adoption ?? current?.adoption;
  if (requested === undefined) return {};
  const { managed, encrypt } = requested;
  const omittedPrefix = current === null ? requested.omittedPrefix : (current.adoption?.omittedPrefix ?? '');
  if (requested.omittedPrefix !== '' && requested.omittedPrefix !== omittedPrefix)
    throw invalid('mirror.adoption.omitted_prefix', 'cannot change: release the mirror, and adopt the store again');
  if (!mirror.prefix.startsWith(omittedPrefix))
    throw invalid('mirror.prefix', `must start with ${omittedPrefix}, which the names in the store omit`);
  const spellings = [...new Set([...(current?.adoption?.spellings ?? []), ...requested.spellings])].toSorted();
  if (!spellings.every(isSpelling))
    throw invalid('mirror.adoption.spellings', `${storedNameRule}; after its first character, it can also have spaces and @+=,`);
  if (new Set(spellings.map(clusterSpellingOf)).size < spellings.length)
    throw invalid('mirror.adoption.spellings', 'must not contain two spellings of one environment');
  const isDefault = !managed && !encrypt && omittedPrefix === '' && spellings.length === 0;
  return isDefault ? {} : { adoption: { managed, encrypt, omittedPrefix, spellings } };
}
