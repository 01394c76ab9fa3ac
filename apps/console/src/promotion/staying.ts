import { compareLinkedRow } from '@env-cli/editing';

import type { Promotion } from './promotion.ts';

export const reasonsToStay = {
  own: 'Own changes',
  added: 'Only in the target',
  secret: 'Secrets',
  unknown: 'Secrets, not compared',
  local: 'Local by a schema',
  reference: 'References',
  inherited: 'Inherited',
} as const;

interface Staying {
  readonly name: string;
  readonly kind: keyof typeof reasonsToStay;
}

/** The differences for which a promotion plans no step, because they are intended, such as two secrets. */
export function differencesBeside(
  steps: readonly { readonly name: string }[],
  { from, to, local, temporary }: Promotion,
): Staying[] {
  const named = new Set([...steps.map(({ name }) => name), ...temporary.names]);
  return [...to.variables].flatMap(([name, variable]): Staying | [] => {
    if (named.has(name)) return [];
    const other = from.variables.get(name);
    if (other === undefined) return { name, kind: 'added' };
    const { isDifferent, cells } = compareLinkedRow([
      { ...from, variable: { ...other, home: from.home } },
      { ...to, variable: { ...variable, home: to.home } },
    ]);
    if (cells[1]!.kind === 'not-compared') return { name, kind: 'unknown' };
    if (!isDifferent) return [];
    if (variable.secret || other.secret) return { name, kind: 'secret' };
    return { name, kind: local.has(name) ? 'local' : variable.template ? 'reference' : 'inherited' };
  });
}
