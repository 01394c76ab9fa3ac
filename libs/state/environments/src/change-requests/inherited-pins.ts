import type { EnvironmentReader } from '@env-cli/keyspace';

import type { WriteBody } from '../commands/command.ts';
import type { Condition, Operation } from '../commands/operation.ts';
import { isInherited } from '../links/definition.ts';
import { linkLimits } from '../links/link-limits.ts';
import { parentsOf } from '../links/link-properties.ts';
import { type Read, pinOfEnvironment, pinOfVariable } from './pins.ts';
import { requestLimits } from './request-limits.ts';

/**
 * Conditions on the values that a write lets an environment inherit. The review of a change of the parent does not show that
 * environment, because it does not inherit them yet.
 */
export function inheritedPinsOf({ operations }: WriteBody, read: Read): Condition[] {
  const ofVariables = new Map<string, Condition>();
  const wholes = new Set<string>();
  let lookups = 0;
  for (const operation of operations) {
    const live = read(operation.environment);
    const parents = live === null ? [] : parentsOf(live.properties);
    if (operation.kind === 'set-parents' && operation.parents.join() !== parents.join())
      for (const parent of operation.parents) wholes.add(parent);
    if (live === null || parents.length === 0) continue;
    const [variables, ancestors] = [removedBy(operation, live), ancestorsOf(parents, read)];
    for (const variable of variables) {
      if (lookups >= requestLimits.pinnedVariablesMax) {
        for (const { name } of ancestors) wholes.add(name);
        break;
      }
      for (const ancestor of ancestors) {
        lookups++;
        ofVariables.set(`${ancestor.name} ${variable}`, pinOfVariable(ancestor.name, ancestor, variable));
        const cursor = ancestor.cursorAt(variable);
        if (cursor !== null && !isInherited(cursor, ancestor.name)) break;
      }
    }
  }
  return [...ofVariables.values(), ...[...wholes].map((name) => pinOfEnvironment(name, read(name)))];
}

/** The own variables that an operation can remove. */
function removedBy(operation: Operation, live: EnvironmentReader): readonly string[] {
  if (operation.kind === 'unset') return operation.variables;
  if (operation.kind !== 'replace' && operation.kind !== 'restore') return [];
  const kept = new Set(operation.kind === 'replace' ? operation.variables.map(({ name }) => name) : []);
  const removed: string[] = [];
  for (const cursor = live.variables(); cursor.next();)
    if (!kept.has(cursor.name) && !isInherited(cursor, live.name)) removed.push(cursor.name);
  return removed;
}

/** In the order of their precedence. The row of a pending or frozen parent can lack a value of its own parents. */
function ancestorsOf(parents: readonly string[], read: Read): EnvironmentReader[] {
  const ancestors = new Map<string, EnvironmentReader>();
  for (const stack = [...parents]; stack.length > 0 && ancestors.size < linkLimits.sourcesMax;) {
    const ancestor = read(stack.pop()!);
    if (ancestor === null || ancestors.has(ancestor.name)) continue;
    ancestors.set(ancestor.name, ancestor);
    stack.push(...parentsOf(ancestor.properties));
  }
  return [...ancestors.values()];
}
