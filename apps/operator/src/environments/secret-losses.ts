import type { Variable } from '@env-cli/client';
import { type DeclarationWrite, fails } from '@env-cli/delivering';
import { losesValue } from '@env-cli/formats';

import { Obstacle } from './obstacle.ts';

interface Stored {
  readonly variables: readonly Pick<Variable, 'name' | 'value' | 'secret'>[];
}

/** A missing value of a Helm chart, or a failed command that creates a Secret, leaves an empty value or a placeholder. */
export function refuseLosses(set: DeclarationWrite['set'], before: Stored | null): void {
  const lost = before?.variables.find((stored) => {
    const declared = set.get(stored.name) ?? {};
    const value = 'value' in declared ? declared.value : 'template' in declared ? declared.template : null;
    return typeof value === 'string' && losesValue(value, stored);
  });
  if (lost === undefined) return;
  const advice =
    "Correct the object or the Secret of valueFrom. If you intend that value, write it first with 'env-cli set' and --allow-empty.";
  throw new Obstacle(fails('Refused', `An empty value or a placeholder would replace ${lost.name}. ${advice}`));
}
