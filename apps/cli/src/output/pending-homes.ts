import type { AddRegionAnswer } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { oneLine } from './text.ts';

/** Names the homes that have not accepted a new region. */
export function pendingHomeLines(name: string, { pendingHomes }: AddRegionAnswer): readonly string[] {
  return pendingHomes.map(({ region, problem }) =>
    oneLine(`${name} gets no copies from ${region} until you run 'env-cli region add ${shellWord(name)}' there (${problem}).`),
  );
}
