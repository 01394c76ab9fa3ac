import { shellWord } from '@env-cli/support';

import { fileOptionNames, longFlagOf } from './global-options.ts';
import type { Settings } from './settings.ts';

/** The flags that a proposed command needs to reach the same cluster as the same user. Each one begins with a space. */
export function connectionFlagsOf({ origins }: Settings): string {
  return (['context', 'endpoint', ...fileOptionNames] as const)
    .filter((option) => origins[option].kind === 'flag')
    .map((option) => ` ${longFlagOf(option)} ${shellWord(origins[option].value)}`)
    .join('');
}
