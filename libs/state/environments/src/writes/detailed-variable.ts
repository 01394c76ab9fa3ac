import type { EnvironmentDraft, VariableContent, VariableCursor } from '@env-cli/keyspace';
import { equalBytes } from '@env-cli/support';

import type { VariableInput } from '../commands/operation.ts';
import { isInherited } from '../links/definition.ts';
import { hasLinks, withParents } from '../links/link-properties.ts';
import { templateTypeProblem } from '../links/link-rules.ts';
import { type InputProblem, problemOfInput, variableAfter } from './variable-rules.ts';

const none = new Uint8Array(0);

/** Whether a template, an origin or an expiry is involved, so that the input needs {@link setDetailed}. */
export function isDetailed({ references, expireMs }: VariableInput, before: VariableCursor | null): boolean {
  return references !== undefined || expireMs !== undefined || before?.hasDetails === true;
}

export function setDetailed(
  draft: EnvironmentDraft,
  input: VariableInput,
  before: VariableCursor | null,
  seals: boolean,
): InputProblem | null {
  const present = before?.variable() ?? null;
  const isOwn = before !== null && !isInherited(before, draft.name);
  if (before !== null && before.origin !== '') {
    if (input.facts?.isKept) return { code: 'kept-value-changed' };
    if (input.value === null && !isOwn) return { code: 'inherited' };
  }
  const references = input.value === null ? present?.details?.template?.references : input.references;
  let variable: VariableContent;
  let template = null;
  if (references === undefined) {
    const problem = problemOfInput(input, before, seals);
    if (problem !== null) return problem;
    // The ciphertext of an inherited value opens only for its origin, so an equal value must not keep it.
    variable = variableAfter(before?.origin ? { ...input, facts: null } : input, before, draft.revision);
  } else {
    if (input.type !== null && input.type !== 'none') return { code: 'invalid-value', problem: templateTypeProblem };
    if (seals && input.value?.kind === 'plain') return { code: 'secret-not-sealed' };
    const secret = input.secret ?? (isOwn ? present?.details?.template?.secret : undefined) ?? present?.secret ?? false;
    const { value, hash } = input.value === null ? present! : input;
    variable = { name: input.name, value: value!, secret, hash, type: null, comment: input.comment ?? present?.comment ?? none };
    template = { secret, references, parts: [] };
    if (!hasLinks(draft.properties)) draft.properties = withParents(draft.properties, []);
  }
  const isKept =
    present !== null &&
    (input.value === null ||
      input.facts?.isKept === true ||
      (isSameValue(variable, present) && JSON.stringify(references) === JSON.stringify(present.details?.template?.references)));
  const expireMs = input.expireMs ?? (isKept ? (present.details?.expireMs ?? 0) : 0);
  const details = { expireMs, origin: template === null ? '' : draft.name, template };
  draft.setVariable(template === null && expireMs === 0 ? variable : { ...variable, details });
  return null;
}

function isSameValue(one: VariableContent, other: VariableContent): boolean {
  if (one.value.kind === 'plain' && other.value.kind === 'plain') return equalBytes(one.value.bytes, other.value.bytes);
  return one.value.kind === 'sealed' && other.hash !== null && equalBytes(one.hash!, other.hash);
}
