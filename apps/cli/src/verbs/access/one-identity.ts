import { requireFilled } from '../../arguments/filled-argument.ts';
import { requireNoToken } from '../../arguments/misplaced-token.ts';
import { usageError } from '../../errors/cli-error.ts';

/** Refuses a subject that stands for several identities. */
export function requireOneIdentity(subject: string): void {
  requireFilled('the subject', subject, 'Name a user or a service');
  requireNoToken(subject);
  if (subject.startsWith('group:') || subject.endsWith('*'))
    throw usageError(
      "the subject must be one user or service, not a group or a pattern. To remove its grants, run 'env-cli access revoke'",
    );
}
