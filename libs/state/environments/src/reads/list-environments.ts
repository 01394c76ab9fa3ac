import type { NameRange } from '@env-cli/access';
import {
  afterPrefix,
  bytesOfBinaryString,
  environmentAt,
  environmentKey,
  type EnvironmentReader,
  keyAfter,
  nameOfKey,
  EnvironmentRow,
  readLive,
  readProgress,
  type ReadTables,
  type Revision,
  type Row,
} from '@env-cli/keyspace';
import { type LabelSelector, matchesLabels } from '@env-cli/mirroring';

import { refusalOfRevision } from './state-position.ts';
import type { Refusal } from '../results/command-refusal.ts';

export interface ListRequest {
  readonly namespace: string;
  /** The names to list, sorted and without overlaps: prefixes, or single names. */
  readonly ranges: readonly NameRange[];
  /** Selects among these names. Defaults to all. */
  readonly accepts?: ((name: string) => boolean) | undefined;
  /** Selector for the labels. Empty for all. */
  readonly labels: LabelSelector;
  /** Selects environments that have this variable. Defaults to all. */
  readonly variable?: string | undefined;
  /** Selects the names that contain this text. Defaults to all. */
  readonly namePart?: string | undefined;
  /** Selects environments for which {@link variablesWith} finds a variable. Defaults to all. */
  readonly variablePart?: string | undefined;
  /** Lists the rows of deleted environments, in place of the existing ones. Defaults to false. */
  readonly deleted?: boolean;
  /** A name with a `/` at or after this index is listed as its folder, which ends with that `/`. Defaults to no folders. */
  readonly foldersFrom?: number | undefined;
  /** The page starts after this name. Null for the first page. */
  readonly after: string | null;
  /** The revision to list. Pass the revision of the first page for later pages. Null for the newest one. */
  readonly revision: Revision | null;
  readonly rowsMax: number;
  /** The page ends after this many bytes of records. It contains at least one. */
  readonly bytesMax: number;
  /** The page ends after this much work: 1 for each row, 1/4 for a name without `namePart`, 20 for a folder or an environment that is rebuilt from its changes. */
  readonly scanMax: number;
}

/** A page of environments, sorted by name. */
export type ListResult =
  | {
      readonly kind: 'page';
      /** The listed revision. */
      readonly revision: Revision;
      readonly environments: readonly EnvironmentReader[];
      /** With `deleted`: the tombstones that no compaction has reached. */
      readonly deleted: readonly EnvironmentRow[];
      /** Each contains a selected environment, and counts as a row. */
      readonly folders: readonly string[];
      /** `after` of the next page, or null after the last one. A page can be empty and still have a next one. */
      readonly next: string | null;
    }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

const rebuildCost = 20;
/** A seek must also search each run of the write buffer. */
const folderCost = 20;
/** Only the key of such a row is read. */
const skippedNameCost = 0.25;
const firstRowsAtOnce = 8;
const rowsAtOnceMax = 256;
/** Bytes of a record that count as the work of one row, if they are searched for a variable or only read. */
const bytesPerWork = { searched: 1024, read: 16 * 1024 } as const;

/** The position after all names in a folder. `~` follows all characters of names. */
export function endOfFolder(folder: string): string {
  return `${folder}~`;
}

/** Lists environments by name. Limits on rows, bytes and work keep the thread responsive. */
export function list(tables: ReadTables, request: ListRequest): ListResult {
  const position = readProgress(tables);
  const revision = request.revision ?? position.revision;
  const refusal = refusalOfRevision(revision, position);
  if (refusal !== null) return { kind: 'refused', refusal };
  const page = new Page(request);
  const { environments, deleted, folders } = page;
  for (const row of rowsOf(tables, request, page)) {
    const name = nameOfKey(row.key);
    if (page.isFull) return { kind: 'page', revision, environments, deleted, folders, next: page.last };
    if (request.namePart !== undefined && !name.includes(request.namePart)) {
      page.visit(name, null, skippedNameCost);
      continue;
    }
    if (request.accepts?.(name) === false) {
      page.visit(name, null, 1);
      continue;
    }
    const value = request.namePart === undefined ? row.value : tables.get('environments', row.key)!;
    if (request.deleted === true) {
      const read = new EnvironmentRow(request.namespace, name, value);
      const deleteRevision = read.tombstone?.deleteRevision ?? 0;
      if (deleteRevision > position.floor && deleteRevision <= revision) deleted.push(read);
      page.visit(name, null, 1 + Math.floor(value.length / bytesPerWork.read));
      continue;
    }
    if (revision === position.revision) {
      page.visit(name, readLive(request.namespace, name, value), 1);
      continue;
    }
    const read = new EnvironmentRow(request.namespace, name, value);
    const isNewest = read.live !== null && read.live.modifyRevision <= revision;
    const environment = isNewest ? read.live : environmentAt(tables, request.namespace, name, read, revision, position.floor);
    page.visit(name, environment, isNewest ? 1 : rebuildCost);
  }
  return { kind: 'page', revision, environments, deleted, folders, next: page.hasMore ? page.last : null };
}

/** Reads the rows in batches. The size of a batch is the number of rows that probably fit into the page. */
function* rowsOf(tables: ReadTables, request: ListRequest, page: Page): IterableIterator<Row> {
  const { namespace, ranges } = request;
  for (const { names, isPrefix } of ranges) {
    const after = page.last;
    // A page after the last name of a range starts in a later one.
    if (after !== null && after >= names && !(isPrefix && after.startsWith(names))) continue;
    if (!page.enter(isPrefix ? names : null)) return;
    if (isPrefix) {
      yield* rowsWithPrefix(tables, { ...request, after }, names, page);
      continue;
    }
    const key = bytesOfBinaryString(environmentKey(namespace, names));
    const value = tables.get('environments', key);
    if (value === undefined) page.last = names;
    else yield { key, value };
  }
}

function* rowsWithPrefix(tables: ReadTables, request: ListRequest, prefix: string, page: Page): IterableIterator<Row> {
  const { namespace, after } = request;
  const first = bytesOfBinaryString(environmentKey(namespace, prefix));
  let from = after === null || after < prefix ? first : keyAfter(bytesOfBinaryString(environmentKey(namespace, after)));
  const to = afterPrefix(namespace, prefix);
  const hasFolders = request.foldersFrom !== undefined;
  let limit = hasFolders ? 1 : firstRowsAtOnce;
  let bytes = 0;
  let count = 0;
  for (;;) {
    const rows = tables.range('environments', { from, to, limit, keysOnly: request.namePart !== undefined });
    const folderCount = page.folders.length;
    for (const row of rows) {
      yield row;
      if (page.folders.length > folderCount) break;
    }
    if (page.folders.length > folderCount) {
      const folder = page.folders.at(-1)!;
      if (prefix.startsWith(folder)) return;
      from = afterPrefix(namespace, folder);
      limit = 1;
      continue;
    }
    if (rows.length < limit) return;
    from = keyAfter(rows.at(-1)!.key);
    count += rows.length;
    for (const row of rows) bytes += row.value.length;
    // The rows after the first one of a folder would be read in vain.
    limit = Math.min(rowsAtOnceMax, hasFolders ? 2 * limit : Infinity, Math.max(1, Math.floor(page.bytesLeft / (bytes / count))));
  }
}

class Page {
  readonly environments: EnvironmentReader[] = [];
  readonly deleted: EnvironmentRow[] = [];
  readonly folders: string[] = [];
  /** The last name that was checked, or the end of its folder. */
  last: string | null;
  /** A range after {@link last} was not read. */
  hasMore = false;
  readonly #request: ListRequest;
  #bytes = 0;
  #work = 0;
  #ranges = 0;

  constructor(request: ListRequest) {
    this.#request = request;
    this.last = request.after;
  }

  get bytesLeft(): number {
    return this.#request.bytesMax - this.#bytes;
  }

  get isFull(): boolean {
    const { rowsMax, scanMax } = this.#request;
    return (
      this.environments.length + this.deleted.length + this.folders.length >= rowsMax ||
      this.bytesLeft <= 0 ||
      this.#work >= scanMax
    );
  }

  /**
   * Starts a range: a prefix, or null for a single name. Returns false if the page is full. Each further range counts as work,
   * even if it is empty.
   */
  enter(prefix: string | null): boolean {
    this.hasMore = this.isFull;
    if (this.hasMore) return false;
    if (this.#ranges++ > 0) this.#work++;
    if (prefix !== null && (this.last === null || this.last < prefix)) this.last = prefix;
    return true;
  }

  visit(name: string, environment: EnvironmentReader | null, work: number): void {
    this.last = name;
    this.#work += work;
    if (environment === null) return;
    if (this.#request.labels.length > 0 && !matchesLabels(this.#request.labels, environment.labels())) return;
    const { variable, variablePart, foldersFrom } = this.#request;
    if (variable !== undefined || variablePart !== undefined)
      this.#work += Math.floor(environment.lengthBytes / bytesPerWork.searched);
    if (variable !== undefined && !hasVariable(environment, variable)) return;
    if (variablePart !== undefined && variablesWith(environment, variablePart).length === 0) return;
    const folder = foldersFrom === undefined ? '' : name.slice(0, name.indexOf('/', foldersFrom) + 1);
    if (folder !== '') {
      this.#work += folderCost + Math.floor(environment.lengthBytes / bytesPerWork.read);
      this.folders.push(folder);
      this.last = endOfFolder(folder);
      return;
    }
    this.environments.push(environment);
    this.#bytes += environment.lengthBytes;
  }
}

function hasVariable(environment: EnvironmentReader, name: string): boolean {
  const cursor = environment.variables();
  while (cursor.next()) if (cursor.name >= name) return cursor.name === name;
  return false;
}

/** The names of the variables that contain a text in either case. The text is in lower case. */
export function variablesWith(environment: EnvironmentReader, part: string): string[] {
  const names: string[] = [];
  const cursor = environment.variables();
  while (cursor.next()) {
    const { name } = cursor;
    if (name.toLowerCase().includes(part)) names.push(name);
  }
  return names;
}
