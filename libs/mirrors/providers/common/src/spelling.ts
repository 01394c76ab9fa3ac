/** The spelling of a variable in a key: unchanged, in lower or upper case, in lower case with `-` instead of `_` and `.`, or with `:` instead of `__`. */
export type Spelling = 'as-is' | 'lower' | 'upper' | 'kebab' | 'colon';

export const spellings: Readonly<Record<Spelling, (name: string) => string>> = {
  'as-is': (name) => name,
  lower: (name) => name.toLowerCase(),
  upper: (name) => name.toUpperCase(),
  kebab: (name) => name.toLowerCase().replaceAll(/[_.]/g, '-'),
  colon: (name) => name.replaceAll('__', ':'),
};

/** Converts a spelling back to the usual name of a variable. A name that has lost its case is in upper case. */
export const usualNames: Readonly<Record<Spelling, (spelled: string) => string>> = {
  'as-is': (spelled) => spelled,
  lower: (spelled) => spelled.toUpperCase(),
  upper: (spelled) => spelled,
  kebab: (spelled) => spelled.toUpperCase().replaceAll('-', '_'),
  colon: (spelled) => spelled.replaceAll(':', '__'),
};
