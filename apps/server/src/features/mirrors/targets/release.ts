import type { MirrorDefinition } from '@env-cli/mirroring';
import type { MirrorsDeleteRequest } from '@env-cli/wire';

import { invalid } from '../../../calls/errors/refusal.ts';
import { targetAdapters } from './target-adapters.ts';

/** Throws the refusal of a deletion with `release`, if it has one. */
export function requireReleasable({ abandon }: MirrorsDeleteRequest, definition: MirrorDefinition): void {
  if (abandon) throw invalid('release', 'cannot be combined with abandon');
  if (targetAdapters.hasWorkloads(definition))
    throw invalid('release', 'would restart the workloads of this mirror: to keep their variables, abandon it instead');
}
