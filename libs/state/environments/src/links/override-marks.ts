import type { EnvironmentDraft } from '@env-cli/keyspace';

import type { Operation, VariableInput } from '../commands/operation.ts';
import { rowsOfBytes, type WorkMeter } from '../limits/work-meter.ts';
import type { Refusal } from '../results/command-refusal.ts';
import { asSecret } from '../writes/variable-rules.ts';
import { linkLimits } from './link-limits.ts';
import { parentsOf } from './link-properties.ts';

const lookupsPerRow = 256;

/**
 * An override of a secret is secret, unless the write declares otherwise. Usually it takes the mark from the copy in its row. This
 * function covers a row without the copy, for example if one write creates an environment with its parents.
 */
export function markOverrides(
  drafts: readonly EnvironmentDraft[],
  operations: readonly Operation[],
  { read, work }: { readonly read: (name: string) => EnvironmentDraft; readonly work: WorkMeter },
): Refusal | null {
  const known = new Map(drafts.map((draft) => [draft.name, draft]));
  for (const draft of drafts) {
    const stack = parentsOf(draft.properties);
    const inputs = stack.length === 0 ? new Set<VariableInput>() : undeclaredNewInputs(draft, operations);
    // The resolution refuses further ancestors, and those without a link grant.
    for (const seen = new Set<string>(); inputs.size > 0 && stack.length > 0 && seen.size < linkLimits.sourcesMax;) {
      const name = stack.pop()!;
      if (seen.has(name)) continue;
      seen.add(name);
      const ancestor = known.get(name) ?? read(name);
      const rows = known.has(name) ? 0 : rowsOfBytes(ancestor.row?.live?.lengthBytes ?? 0);
      const refusal = work.charge(rows + Math.floor(inputs.size / lookupsPerRow));
      if (refusal !== null) return refusal;
      known.set(name, ancestor);
      for (const input of inputs) {
        const hidden = ancestor.variable(input.name);
        if (hidden !== null) inputs.delete(input);
        if (hidden?.secret) mark(draft, input);
      }
      stack.push(...parentsOf(ancestor.properties));
    }
  }
  return null;
}

function undeclaredNewInputs({ name, row }: EnvironmentDraft, operations: readonly Operation[]): Set<VariableInput> {
  const last = new Map<string, VariableInput>();
  for (const operation of operations) {
    if (operation.environment !== name) continue;
    if (operation.kind === 'restore') last.clear();
    if ('variables' in operation && operation.kind !== 'unset')
      for (const input of operation.variables) last.set(input.name, input);
  }
  for (const cursor = row?.live?.variables(); last.size > 0 && cursor?.next();) last.delete(cursor.name);
  return new Set([...last.values()].filter(({ secret, hash }) => secret === null && hash !== null));
}

function mark(draft: EnvironmentDraft, { name, value, hash }: VariableInput): void {
  const variable = draft.variable(name)?.variable();
  if (variable !== undefined) draft.setVariable(asSecret({ ...variable, value: value!, hash }));
}
