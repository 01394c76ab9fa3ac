import type { Client, EnvCliError, Environment, Variable } from '@env-cli/client';
import { parseReason } from '@env-cli/editing';

import { formatTime, oneLine } from '../../output/text.ts';

/** The secrets of one environment that a person has revealed. */
export interface RevealedEnvironment {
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
const unreadable: ReadonlySet<string> = new Set(['COMPACTED', 'REVISION_IN_FUTURE', 'NOT_HOME']);

/** Searches the audit log. It does not reject, because the removal of the person must not depend on the search. */
export async function secretsRevealedBy(client: Client, principal: string): Promise<RevealedSecrets> {
  const [all, gaps] = [new Map<string, Reads>(), new Set<string>()];
  const environments: RevealedEnvironment[] = [];
  try {
    for await (const { records, missingMembers, gaps: missing } of client.access.audit({ principal, verb: 'reveal' })) {
      for (const member of missingMembers) gaps.add(`member ${member} has not responded`);
      for (const gap of missing) gaps.add(gap.replace(/^./, (first) => first.toLowerCase()).replace(/\.$/, ''));
      for (const { namespace, environments: names, outcome, until, variables, object, firstRevision, revision } of records) {
        const [environment] = names;
        if (outcome !== 'allowed' || environment === undefined) continue;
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
    for (const key of [...all.keys()].toSorted()) environments.push(await withSecrets(client, all.get(key)!));
  } catch (error) {
    gaps.add((error as Error).message.replace(/\.$/, ''));
  }
  return { environments, gaps: [...gaps] };
}

function addRevision({ revisions }: Reads, revision: number, variables: readonly string[] | undefined): void {
  if (revisions.size > revisionsMax) return;
  const known = revisions.get(revision);
  revisions.set(revision, variables === undefined || known === null ? null : new Set([...(known ?? []), ...variables]));
}

/** Compares hashes, because a new comment or name changes the revision of a secret but not its value. */
async function withSecrets({ environments }: Client, reads: Reads): Promise<RevealedEnvironment> {
  const { namespace, environment, lastTime, revisions, through } = reads;
  const secretsAt = async (revision: number, name = environment): Promise<readonly Variable[] | null> => {
    try {
      return secretsOf((await environments.batchGet([name], { namespace, revision, home: false })).environments[0]);
    } catch (error) {
      if (unreadable.has((error as EnvCliError).reason)) return null;
      throw error;
    }
  };
  const presentName = await presentNameOf(environments, namespace, environment);
  const present = (await secretsAt(0, presentName)) ?? [];
  const [current, seen] = [new Set<string>(), new Set<string>()];
  for (const [revision, selected] of revisions.size > revisionsMax ? [[0, null] as const] : revisions) {
    const isSelected = ({ name }: Variable): boolean => selected?.has(name) !== false;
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
async function presentNameOf(
  environments: Client['environments'],
  namespace: string,
  name: string,
  left = movesMax,
): Promise<string> {
  try {
    const [last] = (await environments.history(name, { namespace, pageSize: 1, home: false }).pages().next()).value?.items ?? [];
    if (left === 0 || last?.kind !== 'deleted' || parseReason(last.reason).movedFrom !== name) return name;
    const { revision } = last;
    for await (const each of environments.list({ namespace, revision, namesOnly: true, pageSize: 1_000, home: false }))
      if (each.createRevision === revision) return await presentNameOf(environments, namespace, each.name, left - 1);
  } catch (error) {
    if (!unreadable.has((error as EnvCliError).reason)) throw error;
  }
  return name;
}

function secretsOf(environment: Environment | undefined): readonly Variable[] {
  return environment?.variables.filter(({ secret }) => secret) ?? [];
}

export function revealedLines({ environments }: RevealedSecrets): readonly string[] {
  return environments.flatMap(({ namespace, environment, lastTime, current, earlier, through }) => {
    const place = namespace === 'default' ? environment : `${environment} (namespace ${namespace})`;
    const time = `last revealed at ${formatTime(lastTime)}`;
    const lines = [
      current.length > 0 && `replace ${place}: ${current.join(', ')}; ${time}`,
      through.length > 0 && `replace ${place}: the secrets that it gives to ${through.join(', ')}; ${time}`,
      earlier.length > 0 && `earlier ${place}: ${earlier.join(', ')}; changed or removed since`,
      current.length + through.length + earlier.length === 0 && `earlier ${place}: its secrets no longer exist; ${time}`,
    ];
    return lines.filter((line) => line !== false).map((line) => `${oneLine(line)}\n`);
  });
}
