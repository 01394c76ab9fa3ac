import { encodeUtf8, hexOf, sha256 as hashOf } from '@env-cli/support';

import type { TextHash } from '../chain.ts';
import type { AuditEvent } from '../event.ts';

export const sha256: TextHash = (...parts) => {
  const bytes = parts.flatMap((part) => [...(typeof part === 'string' ? encodeUtf8(part) : part)]);
  return hexOf(hashOf(Uint8Array.from(bytes)));
};

/** A client that reads the secrets of `payments/prod`, unless the test sets other fields. */
export function reveal(fields: Partial<AuditEvent> = {}): AuditEvent {
  return {
    timeMs: 0,
    principal: 'alice',
    proof: 'certificate',
    address: '10.0.0.7',
    method: 'Environments/Get',
    verb: 'reveal',
    namespace: 'default',
    environments: ['payments/prod'],
    object: '',
    revision: 5,
    outcome: 'allowed',
    reason: '',
    grant: '',
    ...fields,
  };
}

/** A client that may not read an environment. */
export function refusal(fields: Partial<AuditEvent> = {}): AuditEvent {
  return reveal({ outcome: 'refused', reason: 'ACCESS_DENIED', revision: 0, ...fields });
}
