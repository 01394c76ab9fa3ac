import type { WriteAnswer } from '@env-cli/client';

import { oneLine } from './text.ts';

/** The revision of a write in a sentence: `12`, or `eu:4711` for a revision of another region. */
export function writtenRevision({ revision, header: { home } }: Pick<WriteAnswer, 'revision' | 'header'>): string {
  if (home !== undefined) return `${oneLine(home)}:${revision}`;
  return revision === 0 ? 'unknown (the home has the write, and the copy in this region is behind)' : String(revision);
}
