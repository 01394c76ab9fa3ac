import { formatTime } from '@env-cli/support';

import { parseReason } from './reason.ts';

/** An allowed reveal in the audit log. */
interface Reveal {
  readonly namespace: string;
  readonly environments: readonly string[];
  readonly until: Date;
  /** Empty or absent if it selected none. */
  readonly variables?: readonly string[];
  readonly object: string;
  readonly firstRevision: number;
  readonly revision: number;
}

interface Place {
  readonly namespace: string;
  readonly name: string;
}

interface MaskedVariable {
  readonly name: string;
  readonly secret: boolean;
  readonly valueHash: string;
  readonly redacted?: boolean;
}

/** The calls of a client. Its reads use the revisions of the local region, and reveal nothing. */
export interface RevealReader {
  /** The reveals of the person, oldest first, and sentences about missing records. */
  reveals(): AsyncIterable<{
    readonly records: readonly Reveal[];
    readonly missingMembers: readonly (number | bigint)[];
    readonly gaps: readonly string[];
  }>;
  /** The revision 0 is the newest. Empty if the environment did not exist. */
  variablesAt(place: Place, revision: number): Promise<readonly MaskedVariable[]>;
  /** The newest change of an environment, if that is its deletion. */
  deletionOf(place: Place): Promise<{ readonly revision: number; readonly reason: string } | undefined>;
  /** The name of an environment that a revision has created. */
  createdAt(namespace: string, revision: number): Promise<string | undefined>;
  problemOf(error: unknown): { readonly reason: string | null; readonly message: string };
}

/** The secrets of one environment that a person has revealed. */
interface RevealedEnvironment {
  readonly namespace: string;
  /** Its present name, if it was moved. */
  readonly environment: string;
  readonly lastTime: Date;
  /** They still have a revealed value, or can have one. */
  readonly current: readonly string[];
  /** They were changed or removed since. Their earlier values can still be valid elsewhere. */
  readonly earlier: readonly string[];
  /** The dependents that were revealed with secrets of this environment. */
  readonly through: readonly string[];
}

export interface RevealedSecrets {
  readonly environments: readonly RevealedEnvironment[];
  /** Why the list is incomplete. */
  readonly gaps: readonly string[];
}

interface Reads {
  readonly namespace: string;
  readonly environment: string;
  lastTime: Date;
  /** For each revealed revision, the selected secrets. Null for all. */
  readonly revisions: Map<number, Set<string> | null>;
  readonly through: Set<string>;
}

const environmentsMax = 1_000;
/** Each revision costs a call. With more of them, all secrets of the environment count as revealed. */
const revisionsMax = 16;
const movesMax = 8;
const unreadable: ReadonlySet<string | null> = new Set(['COMPACTED', 'REVISION_IN_FUTURE', 'NOT_HOME']);

/** Searches the audit log. It does not reject, because the removal of the person must not depend on the search. */
export async function secretsRevealedBy(reader: RevealReader): Promise<RevealedSecrets> {
  const [all, gaps] = [new Map<string, Reads>(), new Set<string>()];
  const environments: RevealedEnvironment[] = [];
  try {
    for await (const { records, missingMembers, gaps: missing } of reader.reveals()) {
      for (const member of missingMembers) gaps.add(`member ${member} has not responded`);
      for (const gap of missing) gaps.add(gap.replace(/^./, (first) => first.toLowerCase()).replace(/\.$/, ''));
      for (const { namespace, environments: names, until, variables = [], object, firstRevision, revision } of records) {
        const [environment] = names;
        if (environment === undefined) continue;
        const key = `${namespace} ${environment}`;
        if (!all.has(key) && all.size === environmentsMax) {
          gaps.add(`it has only the first ${environmentsMax} environments`);
          continue;
        }
        const reads = all.get(key) ?? { namespace, environment, lastTime: until, revisions: new Map(), through: new Set() };
        all.set(key, reads);
        if (until > reads.lastTime) reads.lastTime = until;
        if (object.startsWith('through ')) reads.through.add(object.slice('through '.length));
        else for (const each of [firstRevision, revision]) addRevision(reads, each, variables);
      }
    }
    for (const key of [...all.keys()].toSorted()) environments.push(await withSecrets(reader, all.get(key)!));
  } catch (error) {
    gaps.add(reader.problemOf(error).message.replace(/\.$/, ''));
  }
  return { environments, gaps: [...gaps] };
}

function addRevision({ revisions }: Reads, revision: number, variables: readonly string[]): void {
  if (revisions.size > revisionsMax) return;
  const known = revisions.get(revision);
  revisions.set(revision, variables.length === 0 || known === null ? null : new Set([...(known ?? []), ...variables]));
}

/** Compares hashes, because a new comment or name changes the revision of a secret but not its value. */
async function withSecrets(reader: RevealReader, reads: Reads): Promise<RevealedEnvironment> {
  const { namespace, environment, lastTime, revisions, through } = reads;
  const secretsAt = async (revision: number, name = environment): Promise<readonly MaskedVariable[] | null> => {
    try {
      return (await reader.variablesAt({ namespace, name }, revision)).filter(({ secret }) => secret);
    } catch (error) {
      if (unreadable.has(reader.problemOf(error).reason)) return null;
      throw error;
    }
  };
  const presentName = await presentNameOf(reader, { namespace, name: environment });
  const present = (await secretsAt(0, presentName)) ?? [];
  const [current, seen] = [new Set<string>(), new Set<string>()];
  for (const [revision, selected] of revisions.size > revisionsMax ? [[0, null] as const] : revisions) {
    const isSelected = ({ name }: MaskedVariable): boolean => selected?.has(name) !== false;
    // Without the state, each present secret can be the revealed one.
    for (const { name, valueHash, redacted } of ((await secretsAt(revision)) ?? present).filter(isSelected)) {
      seen.add(name);
      for (const each of redacted === true ? [] : present)
        if (valueHash === '' ? each.name === name : each.valueHash === valueHash) current.add(each.name);
    }
  }
  const earlier = [...seen].filter((name) => !current.has(name)).toSorted();
  return {
    namespace,
    environment: presentName,
    lastTime,
    current: [...current].toSorted(),
    earlier,
    through: [...through].toSorted(),
  };
}

/** Follows `move`, whose write deletes one environment and creates another one. */
async function presentNameOf(reader: RevealReader, { namespace, name }: Place, left = movesMax): Promise<string> {
  try {
    const deletion = await reader.deletionOf({ namespace, name });
    if (left === 0 || deletion === undefined || parseReason(deletion.reason).movedFrom !== name) return name;
    const next = await reader.createdAt(namespace, deletion.revision);
    if (next !== undefined) return await presentNameOf(reader, { namespace, name: next }, left - 1);
  } catch (error) {
    if (!unreadable.has(reader.problemOf(error).reason)) throw error;
  }
  return name;
}

/** What to do about the secrets of one environment. */
export interface RevealedRow {
  /** `earlier`: they were changed or removed, but the revealed values can still be valid elsewhere. */
  readonly step: 'replace' | 'earlier';
  readonly place: string;
  readonly secrets: string;
  readonly note: string;
}

export function revealedRows({ environments }: RevealedSecrets): RevealedRow[] {
  return environments.flatMap(({ namespace, environment, lastTime, current, earlier, through }) => {
    const place = namespace === 'default' ? environment : `${environment} (namespace ${namespace})`;
    const note = `last revealed at ${formatTime(lastTime)}`;
    const rows: (RevealedRow | false)[] = [
      current.length > 0 && { step: 'replace', place, secrets: current.join(', '), note },
      through.length > 0 && { step: 'replace', place, secrets: `the secrets that it gives to ${through.join(', ')}`, note },
      earlier.length > 0 && { step: 'earlier', place, secrets: earlier.join(', '), note: 'changed or removed since' },
      current.length + through.length + earlier.length === 0 && {
        step: 'earlier',
        place,
        secrets: 'personal secrets, or secrets that no longer exist',
        note,
      },
    ];
    return rows.filter((row) => row !== false);
  });
}

export function revealedLine({ step, place, secrets, note }: RevealedRow): string {
  return `${step} ${place}: ${secrets}; ${note}`;
}
