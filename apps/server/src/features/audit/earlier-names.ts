import { parseReason } from '@env-cli/editing';
import {
  changeAt,
  environmentKeyBytes,
  EnvironmentRow,
  readProgress,
  type ReadTables,
  type Revision,
  toRevision,
} from '@env-cli/keyspace';
import { decodeUtf8 } from '@env-cli/support';

import type { Member } from '../../member/member.ts';
import { readState } from './read-history.ts';
import { ScopeNames, type SearchScope } from './scope-names.ts';

export interface EarlierName {
  readonly environment: string;
  readonly earlier: string;
  readonly moveTimeMs: number;
}

export interface EarlierNames {
  readonly names: EarlierName[];
  /** False if a limit, a missing right or the start of the history has ended the search. */
  isComplete: boolean;
}

interface Scope extends SearchScope {
  readonly sinceMs: number;
  /** Whether the caller can see the history of a name. */
  readonly mayRead: (name: string) => boolean;
}

/** The environments of a folder that are checked, which takes about two seconds. */
const environmentsMax = 100_000;
const namesMax = 20;
/** The creations of one environment, under all its names. */
const creationsMax = 16;

/** The names outside of a scope that its environments have had since a time. Only the reason of a write shows a move. */
export async function earlierNamesOf(member: Member, scope: Scope): Promise<EarlierNames> {
  const found: EarlierNames = { names: [], isComplete: true };
  const names = new ScopeNames(scope);
  while (!names.isComplete) {
    if (names.count >= environmentsMax) return { ...found, isComplete: false };
    await readState(member, (tables) => {
      for (const name of names.next(tables)) addEarlierNames(tables, scope, name, found);
    });
  }
  return found;
}

function addEarlierNames(tables: ReadTables, scope: Scope, environment: string, found: EarlierNames): void {
  const { namespace, sinceMs } = scope;
  const { floor, revision: newest } = readProgress(tables);
  const open: [name: string, before: Revision][] = [[environment, newest]];
  for (const [name, revision] of open) {
    // Any writer can claim a move in its reason, so the claim gives no right to the history of that name.
    if (!scope.mayRead(name)) {
      found.isComplete = false;
      continue;
    }
    const bytes = tables.get('environments', environmentKeyBytes(namespace, name));
    if (bytes === undefined) continue;
    const row = new EnvironmentRow(namespace, name, bytes);
    const last = changeAt(tables, row, revision, floor);
    const head = last === 'compacted' ? (revision === newest ? row.live : null) : last?.head;
    if (!head || head.createTimeMs < sinceMs) continue;
    const creation = head.createRevision > floor ? changeAt(tables, row, head.createRevision, floor) : null;
    if (creation === null || creation === 'compacted' || open.length > creationsMax || found.names.length === namesMax) {
      found.isComplete = false;
      return;
    }
    const before = toRevision(head.createRevision - 1);
    // The name can have belonged to another environment before.
    if (name === environment) open.push([name, before]);
    const earlier = parseReason(decodeUtf8(creation.reason)).movedFrom;
    if (earlier === undefined) continue;
    open.push([earlier, before]);
    const isInside = scope.environment.endsWith('/') ? earlier.startsWith(scope.environment) : earlier === environment;
    const isListed = found.names.some((each) => each.environment === environment && each.earlier === earlier);
    if (!isInside && !isListed) found.names.push({ environment, earlier, moveTimeMs: head.createTimeMs });
  }
}
