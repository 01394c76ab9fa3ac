import { usageError } from '../errors/cli-error.ts';
import { oneLine } from '../output/text.ts';

export const userNameRule = 'Use at most 128 letters, digits and ._@+-';

export function isUserName(name: string): boolean {
  return /^[A-Za-z0-9._@+-]{1,128}$/.test(name);
}

const regionPattern = /^[a-z0-9](?:[a-z0-9-]{0,30}[a-z0-9])?$/;

const jurisdictionsMax = 16;

export function isRegionName(name: string): boolean {
  return regionPattern.test(name);
}

/** Throws a usage error unless a certificate can have these names. */
export function requireRegionNames(region: string, jurisdictions: readonly string[]): void {
  const invalid = [region, ...jurisdictions].find((each) => !isRegionName(each));
  if (invalid !== undefined)
    throw usageError(`invalid name '${oneLine(invalid)}'. Use 1 to 32 characters of a-z and 0-9, with - between them`);
  if (region.endsWith('-key'))
    throw usageError('the name of a region cannot end with -key, like the file of a key. Choose another name');
  if (jurisdictions.length > jurisdictionsMax)
    throw usageError(`a region has at most ${jurisdictionsMax} jurisdictions. Name fewer`);
}
