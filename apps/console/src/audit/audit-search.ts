import type { MessageInitShape } from '@bufbuild/protobuf';
import type { AccessAuditRequestSchema, AuditRecord } from '@env-cli/wire/messages';

import { api } from '../api/clients.ts';

const searchTimeoutMs = 120_000;

export const hourMs = 3_600_000;
/** The choices of a time range, in hours. */
export const ranges = [
  [1, '1 hour'],
  [24, '24 hours'],
  [168, '7 days'],
  [720, '30 days'],
] as const;

/** Passes on the records, oldest first. Resolves to the members that did not respond. */
export async function searchAudit(
  request: MessageInitShape<typeof AccessAuditRequestSchema>,
  signal: AbortSignal,
  take: (records: readonly AuditRecord[]) => void,
): Promise<readonly bigint[]> {
  let missing: readonly bigint[] = [];
  for await (const { records, missingMemberIds } of api.access.audit(request, { signal, timeoutMs: searchTimeoutMs })) {
    take(records);
    missing = missingMemberIds;
  }
  return missing;
}

export const missingMembersNote = (members: readonly bigint[]): string =>
  `The records of these members are missing, because they did not respond: ${members.join(', ')}.`;
