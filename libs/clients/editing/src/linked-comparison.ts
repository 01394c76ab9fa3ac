import { type CellRelation, type ComparedRow, type ComparedVariable, compareRow } from './comparison.ts';

interface LinkedColumn {
  readonly name: string;
  readonly parents: readonly string[];
  readonly variable: (ComparedVariable & { readonly origin?: string | undefined; readonly template?: unknown }) | undefined;
}

/** Like {@link compareRow}. But a parent does not miss the variables of its children, and a secret from a link is not reused. */
export function compareLinkedRow(columns: readonly LinkedColumn[]): ComparedRow {
  const row = compareRow(columns.map(({ variable }) => variable));
  const originAt = (at: number): string => columns[at]!.variable?.origin ?? columns[at]!.name;
  const cells = row.cells.map((relation, at): CellRelation => {
    const isIntended =
      relation.kind === 'reused-secret'
        ? originAt(at) === originAt(relation.column) || [at, relation.column].some((each) => columns[each]!.variable!.template)
        : relation.kind === 'missing' && columns.some(({ parents }) => parents.includes(columns[at]!.name));
    return isIntended ? { kind: 'own' } : relation;
  });
  const has = (kind: CellRelation['kind']): boolean => cells.some((relation) => relation.kind === kind);
  return { ...row, cells, isMissing: has('missing'), reusesSecret: has('reused-secret') };
}
