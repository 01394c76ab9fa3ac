import { LineError } from '../line-error.ts';
import { requiredText, type Tree } from './tree.ts';

export type Named = readonly [name: string, tree: Tree];

/** Returns the parts with the selected name, or all parts without a selection. */
export function selectedParts(parts: readonly Named[], select: string | undefined): readonly Named[] {
  const selected = parts.filter(([name]) => select === undefined || name === select);
  if (selected.length > 0) return selected;
  throw new LineError(parts[0]![1].line, (say) => `${say('select')} must be one of these names: ${namesOf(parts)}`);
}

export function namesOf(parts: readonly Named[]): string {
  return [...new Set(parts.map(([name]) => name))].join(', ');
}

/**
 * Names records by their paths below a folder: `/shop/db/host` below `/shop` is `db__host`. Without a selection, it is the deepest folder
 * that contains all records.
 */
export function namedByPath(records: readonly Tree[], pathField: string, select: string | undefined): readonly Named[] {
  if (records.length === 0) return [];
  const paths = records.map((record) => requiredText(record, pathField).replace(/^\//, ''));
  const folder = select === undefined ? commonFolder(paths) : select.replace(/\/?$/, '/').replace(/^\//, '');
  const named = paths.flatMap((path, at): Named[] =>
    path.startsWith(folder) ? [[path.slice(folder.length).replaceAll('/', '__'), records[at]!]] : [],
  );
  if (named.length > 0) return named;
  throw new LineError(
    records[0]!.line,
    (say) => `the folder of ${say('select')} has no entries. All entries are below /${commonFolder(paths)}`,
  );
}

function commonFolder(paths: readonly string[]): string {
  const prefix = paths.reduce((common, path) => {
    let length = 0;
    while (length < common.length && common[length] === path[length]) length++;
    return common.slice(0, length);
  });
  return prefix.slice(0, prefix.lastIndexOf('/') + 1);
}

/** For a form without parts. To ignore the option would import more than the user expects. */
export function assertNoSelection(select: string | undefined, line: number): void {
  if (select !== undefined)
    throw new LineError(line, (say) => `the file has no services, Kubernetes objects or folders. ${say('removeSelect')}`);
}
