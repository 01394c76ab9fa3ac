import { isLabelKey, isLabelValue, labelLengthMax } from '@env-cli/keyspace';

import { violation, type Violation, tooLarge } from './violation.ts';
import type { Limits } from '../limits/cluster-limits.ts';

const namespacePattern = /^[a-z0-9](?:[a-z0-9-]*[a-z0-9])?$/;
const environmentPattern = /^[a-z0-9][a-z0-9._-]*(?:\/[a-z0-9][a-z0-9._-]*)*$/;
const searchPrefixPattern = /^[a-z0-9._/-]*$/;
const variablePattern = /^[A-Za-z_][A-Za-z0-9_.-]*$/;
const mirrorPattern = /^[a-z0-9][a-z0-9._-]*$/;

/** Tests a pattern, and remembers the last match. Consecutive commands repeat their names. */
function repeatedTest(pattern: RegExp): (name: string) => boolean {
  let matched: string | null = null;
  return (name) => {
    if (name !== matched && !pattern.test(name)) return false;
    matched = name;
    return true;
  };
}

const isNamespace = repeatedTest(namespacePattern);
const isVariableName = repeatedTest(variablePattern);

const namespaceLengthMax = 63;
const mirrorNameLengthMax = 64;

export function validateNamespace(name: string): Violation | null {
  if (name.length <= namespaceLengthMax && isNamespace(name)) return null;
  return violation(`must be 1 to ${namespaceLengthMax} characters of a-z, 0-9 and -, with a letter or digit at both ends`);
}

export function validateEnvironmentName(name: string, limits: Limits): Violation | null {
  if (!environmentPattern.test(name)) {
    return violation(
      'must be segments of a-z, 0-9, ., _ and -, separated by /, each starting with a letter or digit, for example payments/prod',
    );
  }
  // The pattern allows only ASCII, so each character is one byte.
  if (name.length > limits.environmentNameBytesMax) return tooLarge('environmentNameBytesMax', limits, name.length);
  let segments = 1;
  for (let at = name.indexOf('/'); at !== -1; at = name.indexOf('/', at + 1)) segments++;
  return segments > limits.environmentNameSegmentsMax ? tooLarge('environmentNameSegmentsMax', limits, segments) : null;
}

/** Checks the prefix of a mirror. It must be empty or be able to start a valid name. */
export function validatePrefix(prefix: string, limits: Limits): Violation | null {
  if (prefix === '') return null;
  return validateEnvironmentName(prefix.endsWith('/') ? prefix.slice(0, -1) : prefix, limits);
}

/**
 * Checks a prefix that a request searches for. Unlike the prefix of a mirror, it can be one that no name starts with, such as
 * `a//`. The search then finds nothing.
 */
export function validateSearchPrefix(prefix: string, limits: Limits): Violation | null {
  if (!searchPrefixPattern.test(prefix)) return validatePrefix(prefix, limits);
  const { length } = prefix;
  return length > limits.environmentNameBytesMax ? tooLarge('environmentNameBytesMax', limits, length) : null;
}

export function validateVariableName(name: string, limits: Limits): Violation | null {
  if (!isVariableName(name)) return violation('must start with a letter or _, followed by letters, digits, _, . and -');
  return name.length > limits.variableNameBytesMax ? tooLarge('variableNameBytesMax', limits, name.length) : null;
}

export function validateLabelKey(key: string): Violation | null {
  if (isLabelKey(key)) return null;
  return violation(`must be 1 to ${labelLengthMax} letters, digits and ._/-, with a letter or digit at both ends`);
}

export function validateLabelValue(value: string): Violation | null {
  if (isLabelValue(value)) return null;
  return violation(`must be empty, or up to ${labelLengthMax} letters, digits and ._-, with a letter or digit at both ends`);
}

export function validateMirrorName(name: string): Violation | null {
  if (name.length <= mirrorNameLengthMax && mirrorPattern.test(name)) return null;
  return violation(`must be 1 to ${mirrorNameLengthMax} characters of a-z, 0-9, ., _ and -, and start with a letter or digit`);
}
