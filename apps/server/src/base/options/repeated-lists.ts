import { repeatedFlagWarnings } from '@env-cli/support';

import { optionKeys, optionOf } from './table.ts';

/** Flags with one value, of which an operator can expect to give several. */
const listLike = ['config', 'first-admin', 'access-admin', 'from', 'from-data-dir'];

/** Repeated lists do not add up, because an upgrade must not extend the proxies or authorities that a member trusts. */
export function repeatedListWarnings(args: readonly string[]): readonly string[] {
  const lists = optionKeys
    .map((key) => optionOf(key))
    .filter((option) => Array.isArray(option.default) || option.default instanceof Map || /-(?:ca|file)$/.test(option.flag));
  return repeatedFlagWarnings(args, [...lists.map(({ flag }) => flag), ...listLike]);
}
