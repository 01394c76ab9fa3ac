import { issuerSettingsBytesMax, type ProofEdit, subjectBytesMax, subjectProblem, tokenUsesMax } from '@env-cli/access';
import { encodeUtf8, unreachable } from '@env-cli/support';

import type { Limits } from '../limits/cluster-limits.ts';
import type { Refusal } from '../results/command-refusal.ts';
import { validateEnvironmentName, validateNamespace } from '../validation/name-rules.ts';
import { refusalAt, violation, type Violation } from '../validation/violation.ts';

/** The id of a token, and the id that `delete-token` names. */
export const tokenId: RegExp = /^[0-9A-Za-z]{1,32}$/;
const issuerName = /^[a-z][a-z0-9-]{0,62}$/;

/** Checks a change of the proofs that members accept, without the state. */
export function refusalOfProofEdit(edit: ProofEdit, place: string, limits: Limits): Refusal | null {
  switch (edit.kind) {
    case 'create-token':
      return tokenId.test(edit.token.id)
        ? refusalOfService(edit.token.service, `${place}.service`, limits)
        : refusalAt(`${place}.id`, violation('must consist of letters and digits'));
    case 'delete-token':
      return tokenId.test(edit.id) ? null : refusalAt(`${place}.id`, violation('must be the id of a token'));
    case 'set-issuer':
      if (!issuerName.test(edit.issuer.name))
        return refusalAt(`${place}.name`, violation('must consist of lower-case letters, digits and hyphens'));
      return encodeUtf8(edit.issuer.settings).length <= issuerSettingsBytesMax
        ? null
        : refusalAt(place, violation(`can have at most ${issuerSettingsBytesMax} bytes`));
    case 'delete-issuer':
      return issuerName.test(edit.name) ? null : refusalAt(`${place}.name`, violation('must be the name of an issuer'));
    case 'limit-identity': {
      const { principal } = edit.limit;
      const problem = principal.endsWith('*') ? 'must be one identity, not a pattern' : subjectProblem(principal);
      return problem === null ? null : refusalAt(`${place}.subject`, violation(problem));
    }
    default:
      return unreachable(edit);
  }
}

/** Checks the ids of the tokens that were used. */
export function validateTokenIds(ids: readonly string[]): Violation | null {
  if (ids.length === 0 || ids.length > tokenUsesMax) return violation(`must contain 1 to ${tokenUsesMax} tokens`);
  return ids.every((id) => tokenId.test(id)) ? null : violation('must be ids of tokens');
}

/** `service` is `NAMESPACE/PATH`. The path follows the rules for names of environments. */
function refusalOfService(service: string, place: string, limits: Limits): Refusal | null {
  const slash = service.indexOf('/');
  if (slash < 0) return refusalAt(place, violation('must be the path of a service'));
  const problem = validateNamespace(service.slice(0, slash)) ?? validateEnvironmentName(service.slice(slash + 1), limits);
  if (problem !== null) return refusalAt(place, problem);
  return `service:${service}`.length <= subjectBytesMax
    ? null
    : refusalAt(place, violation(`can have at most ${subjectBytesMax} characters together with its namespace`));
}
