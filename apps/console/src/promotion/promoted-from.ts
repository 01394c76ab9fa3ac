const sourceLabel = 'promote/source';
const revisionLabel = 'promote/revision';

export interface PromotedFrom {
  /** Without its folder, if that is the given one. A label has dots in place of slashes, so another folder keeps the dots. */
  readonly source: string;
  readonly revision: string;
  /** All other labels. */
  readonly labels: Readonly<Record<string, string>>;
}

/** Reads the labels that record a promotion. Null without such a record. */
export function promotedFrom(all: Readonly<Record<string, string>>, folder: string): PromotedFrom | null {
  const { [sourceLabel]: id = '', [revisionLabel]: revision, ...labels } = all;
  const name = /^(.+)-[0-9a-f]{8}$/.exec(id)?.[1];
  if (name === undefined || revision === undefined) return null;
  const prefix = folder.replaceAll('/', '.');
  return { source: (name.startsWith(prefix) && name.slice(prefix.length)) || name, revision, labels };
}
