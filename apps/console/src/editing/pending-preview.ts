import { keyOf, type PendingChanges, type SeenVariable } from '@env-cli/editing';
import { useMemo } from 'react';

import type { Shown } from '../api/environments.ts';
import { type Preview, usePreview } from '../api/preview.ts';
import { problemOf } from '../api/problem.ts';
import type { OperationInit } from '../api/write.ts';
import { writeOf } from './pending.ts';

export interface PendingPreview extends Preview {
  /** The previewed environments. One write has one home, so those of other homes follow after its save. */
  readonly names: readonly string[];
  /** The resolved variables, by the keys of pending changes. */
  readonly results: ReadonlyMap<string, SeenVariable | undefined>;
  /** The wrong values and the violations of schemas, by the same keys. */
  readonly violations: ReadonlyMap<string, string>;
}

let lastVersion = 0;

export function usePendingPreview(changes: PendingChanges, present: readonly Shown[], isReady: boolean): PendingPreview {
  const { version, all } = useMemo(() => ({ version: ++lastVersion, all: [...changes.values()] }), [changes]);
  const seen = present.filter(({ home }) => home === present[0]!.home);
  const preview = usePreview(
    `pending ${version} ${seen.map(({ modifyRevision }) => modifyRevision).join()}`,
    isReady && seen.length > 0 ? () => writeOf(all, seen) : null,
  );
  const results = preview.result?.changes.flatMap(({ environment, variables }) =>
    variables.map(({ name, after }) => [keyOf({ environment, name }), after] as const),
  );
  return {
    ...preview,
    names: seen.map(({ name }) => name),
    results: new Map(results),
    violations: violationsIn(preview.error, () => writeOf(all, seen).operations),
  };
}

function violationsIn(error: Error | null, operations: () => readonly OperationInit[]): Map<string, string> {
  if (error === null) return new Map();
  const { metadata, field = '', message } = problemOf(error);
  const [, operation, variable] = /^operations\[(\d+)\]\.(?:set\.)?variables\[(\d+)\]/.exec(field) ?? [];
  const wrong = operation === undefined ? undefined : operations()[Number(operation)];
  const name = wrong?.action?.case === 'set' ? wrong.action.value.variables?.[Number(variable)]?.name : undefined;
  if (name !== undefined) return new Map([[keyOf({ environment: wrong!.environment!, name }), message]]);
  const { environment = '', violations } = metadata;
  if (violations === undefined && metadata['variable'])
    return new Map([[keyOf({ environment, name: metadata['variable'] }), message]]);
  const byKey = Map.groupBy(violations?.split('\n') ?? [], (line) => keyOf({ environment, name: line.split(' ')[0]! }));
  return new Map([...byKey].map(([key, lines]) => [key, lines.join('; ')]));
}
