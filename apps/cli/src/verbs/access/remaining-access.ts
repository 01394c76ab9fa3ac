import type { Client } from '@env-cli/client';

import { oneLine } from '../../output/text.ts';
import { otherRegionsOf } from '../regions/other-regions.ts';

// These functions never throw, because a failed read must not prevent a revocation.

/** Warns that a change of the rules applies only to this region. */
export async function regionWarnings(client: Client, subject: string): Promise<string[]> {
  const others = await otherRegionsOf(client).catch(() => []);
  if (others.length === 0) return [];
  return [
    oneLine(
      `Each region has its own access rules. If ${subject} also has access in ${others.join(', ')}, repeat the command there.`,
    ),
  ];
}

/** Warns that a revocation has no effect on a certificate while access control is not on. Other identities always need grants. */
export async function modeWarnings({ access }: Client, subject: string): Promise<string[]> {
  if (subject.includes(':')) return [];
  const mode = await access.whoAmI().then(
    (identity) => identity.mode,
    () => 'on',
  );
  if (mode === 'on') return [];
  return [
    oneLine(`Access control is not on, so ${subject} can still do everything. To enforce the grants, run 'env-cli access on'.`),
  ];
}
