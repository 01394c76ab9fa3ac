import { type EnvironmentDraft, type StateTransaction, type VariableCursor } from '@env-cli/keyspace';
import { unreachable } from '@env-cli/support';

import { isInherited } from '../links/definition.ts';
import { hasLinks, linkGrantsOf, withLinkGrants, withParents } from '../links/link-properties.ts';
import { currentEnvironment } from './conditions.ts';
import { aboveLinkLimit, refusalAt, tooLarge, violation } from '../validation/violation.ts';
import type { Limits } from '../limits/cluster-limits.ts';
import type { Operation, VariableInput } from '../commands/operation.ts';
import type { Refusal } from '../results/command-refusal.ts';
import type { MarkedVariable } from '../results/command-result.ts';
import { isDetailed, setDetailed } from './detailed-variable.ts';
import { restore } from './restore.ts';
import { type InputProblem, problemOfInput, variableAfter, withGuessedMark } from './variable-rules.ts';
import type { WorkMeter } from '../limits/work-meter.ts';

export interface OperationContext {
  readonly transaction: StateTransaction;
  readonly limits: Limits;
  /** The cluster refuses secrets in plain text. */
  readonly seals: boolean;
  readonly featureLevel: number;
  /** Receives the variables that a guess has marked. */
  readonly marked: MarkedVariable[];
  readonly operation: Operation;
  /** The position of the operation in the request. */
  readonly index: number;
  readonly work: WorkMeter;
}

/** Link grants and templates are decoded into objects, which takes longer than the copy of a row. */
const decodedBytesPerRow = 16 * 1024;

/** Applies an operation to the draft of its environment. A refusal ends the whole write. */
export function applyOperation(draft: EnvironmentDraft, context: OperationContext): Refusal | null {
  const { operation } = context;
  switch (operation.kind) {
    case 'create': {
      if (draft.exists) return alreadyExists(draft, context);
      draft.create();
      for (const label of operation.labels) draft.setLabel(label);
      draft.describe(operation.description);
      return setVariables(draft, operation.variables, context);
    }
    case 'set':
      return setOrReplace(draft, operation, context);
    case 'replace':
      return setOrReplace(draft, operation, context);
    case 'unset':
      if (!draft.exists) return notFound(context);
      return unset(draft, operation.variables);
    case 'set-parents':
      if (!draft.exists) return notFound(context);
      draft.properties = withParents(draft.properties, operation.parents);
      return null;
    case 'link-grants': {
      if (!draft.exists) return notFound(context);
      const { give, revoke, replaces } = operation;
      const removed = new Set([...revoke, ...give.map(({ scope }) => scope)]);
      const grants = [...linkGrantsOf(draft.properties).filter(({ scope }) => !replaces && !removed.has(scope)), ...give];
      draft.properties = withLinkGrants(draft.properties, grants);
      const excess = aboveLinkLimit('linkGrantsMax', grants.length);
      // Each operation encodes all grants again.
      return excess === null
        ? context.work.charge(Math.floor(draft.properties.lengthBytes / decodedBytesPerRow))
        : refusalAt(`operations[${context.index}].link_grants`, excess);
    }
    case 'label': {
      if (!draft.exists) return notFound(context);
      for (const key of operation.remove) draft.removeLabel(key);
      for (const label of operation.set) draft.setLabel(label);
      const { labelCount } = draft;
      const tooMany = labelCount > context.limits.labelsMax;
      return tooMany ? refusalAt(`operations[${context.index}].set`, tooLarge('labelsMax', context.limits, labelCount)) : null;
    }
    case 'describe':
      if (!draft.exists) return notFound(context);
      draft.describe(operation.description);
      return null;
    case 'delete':
      if (!draft.exists) return notFound(context);
      draft.delete();
      return null;
    case 'restore':
      return restore(draft, operation, context);
    default:
      return unreachable(operation);
  }
}

function notFound({ operation, index }: OperationContext): Refusal {
  return { code: 'not-found', field: `operations[${index}].environment`, environment: operation.environment };
}

function alreadyExists(draft: EnvironmentDraft, { operation, index }: OperationContext): Refusal {
  const current = currentEnvironment(draft.row, null);
  return { code: 'already-exists', field: `operations[${index}].environment`, environment: operation.environment, current };
}

function unset(draft: EnvironmentDraft, names: readonly string[]): Refusal | null {
  for (const variable of names) {
    const before = draft.variable(variable);
    if (before === null) continue;
    if (isInherited(before, draft.name)) return { code: 'inherited', environment: draft.name, variable, source: before.origin };
    draft.removeVariable(variable);
  }
  return null;
}

function setOrReplace(
  draft: EnvironmentDraft,
  operation: Extract<Operation, { readonly kind: 'set' | 'replace' }>,
  context: OperationContext,
): Refusal | null {
  if (!draft.exists) {
    if (!operation.createIfAbsent) return notFound(context);
    draft.create();
  }
  if (operation.kind === 'set') return setVariables(draft, operation.variables, context);
  if (hasLinks(draft.properties) && !operation.isDefinition) return { code: 'definition-required', environment: draft.name };
  // Read the present variables before they are cleared: the inputs can leave some of their properties unchanged.
  const before = operation.variables.map(({ name }) => draft.variable(name)?.copy() ?? null);
  draft.clearVariables();
  return setVariables(draft, operation.variables, context, before);
}

function setVariables(
  draft: EnvironmentDraft,
  variables: readonly VariableInput[],
  context: OperationContext,
  previousVariables?: readonly (VariableCursor | null)[],
): Refusal | null {
  let refusal: Refusal | null = null;
  let refusedIndex = variables.length;
  let decodedBytes = 0;
  // In the order of the names, the draft needs no index and no map. The refusal is still for the first variable of the request.
  for (const index of orderOfNames(variables)) {
    const given = variables[index]!;
    const before = previousVariables === undefined ? draft.variable(given.name) : previousVariables[index]!;
    const input = withGuessedMark(given, before);
    if (input !== given) context.marked.push({ environment: draft.name, variable: input.name });
    const hasDetails = isDetailed(input, before);
    if (hasDetails && before !== null) decodedBytes += before.end - before.start;
    const problem = hasDetails ? setDetailed(draft, input, before, context.seals) : problemOfInput(input, before, context.seals);
    if (problem === null && !hasDetails) draft.setVariable(variableAfter(input, before, draft.revision));
    else if (problem !== null && index < refusedIndex) {
      refusal = refusalOfInput(problem, context, index, input, before);
      refusedIndex = index;
    }
  }
  return refusal ?? (decodedBytes === 0 ? null : context.work.charge(Math.floor(decodedBytes / decodedBytesPerRow)));
}

const onlyIndex: readonly number[] = [0];

/** The indexes of variables, sorted by their names. No name occurs twice. */
function orderOfNames(variables: readonly VariableInput[]): readonly number[] {
  if (variables.length === 1) return onlyIndex;
  return variables.map((_, index) => index).toSorted((a, b) => (variables[a]!.name < variables[b]!.name ? -1 : 1));
}

function refusalOfInput(
  found: InputProblem,
  { operation: { environment }, index }: OperationContext,
  variableIndex: number,
  { name: variable }: VariableInput,
  before: VariableCursor | null,
): Refusal {
  switch (found.code) {
    case 'invalid-value':
      return refusalAt(`operations[${index}].variables[${variableIndex}].value`, violation(found.problem));
    case 'secret-mark-changed':
      return { code: found.code, environment, variable, secret: before?.secret ?? false };
    case 'inherited':
      return { code: found.code, environment, variable, source: before!.origin };
    case 'secret-not-sealed':
    case 'kept-value-changed':
    case 'public-secret':
      return { code: found.code, environment, variable };
    default:
      return unreachable(found);
  }
}
