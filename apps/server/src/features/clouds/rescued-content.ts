import { commandOfMirror, derivedAdviceOf, isReplaced, type RestoreFacts, syncCommand } from '@env-cli/mirroring';
import type { PlainVariable } from '@env-cli/outbox';
import { equalBytes, shellWord } from '@env-cli/support';

import { spellerOf } from './own-names.ts';
import type { SkippedObject, StoredVariable } from './stored-content.ts';
import type { LostValue, TargetTraces } from './target-traces.ts';

/** An import from the target of a mirror that has objects of lost revisions. */
export interface Rescue {
  /** `mirror` is the namespace and the name, as in a stamp. */
  readonly place: { readonly mirror: string; readonly environment: string };
  readonly restore: RestoreFacts;
  /** The variables of the cluster. */
  readonly present: ReadonlyMap<string, PlainVariable & { readonly changedRevision: number }>;
  readonly own: TargetTraces;
  /** The targets of the other mirrors that can have the environment. An entry is null if its target could not be read. */
  readonly others: readonly (TargetTraces | null)[];
}

export interface RescuedContent {
  /** The variables to write, with their marks. */
  readonly changed: readonly StoredVariable[];
  /** The variables that the cluster has already. */
  readonly equal: readonly StoredVariable[];
  readonly skipped: readonly SkippedObject[];
  readonly notes: readonly string[];
  /** Objects with `changed` are outdated up to this revision, at all targets. Null if nothing changes. */
  readonly lostRevision: number | null;
}

/** Stores that lose the spelling of a name report it in this form. */
const usualName = /^[A-Z\d_]+$/;

/** Chooses the values of one target that are the newest of all targets. The result does not depend on the order of the imports. */
export function rescuedContentOf(rescue: Rescue): RescuedContent {
  const { place, restore, present } = rescue;
  const [own, ...others] = withCommonNames(rescue) as [TargetTraces, ...TargetTraces[]];
  const byName = Map.groupBy(
    [own, ...others]
      .flatMap(({ definition, lost }) => lost.map((each) => ({ ...each, mirror: definition.name })))
      .toSorted((a, b) => b.revision - a.revision),
    ({ name }) => name,
  );
  const [changed, equal, skipped]: [StoredVariable[], StoredVariable[], SkippedObject[]] = [[], [], []];
  const [marked, unmarked, doubtful, revisions]: [string[], string[], string[], number[]] = [[], [], [], []];
  const discard = `To discard it, run \`${syncCommand('push', place)}\``;

  for (const [at, found] of own.lost.entries()) {
    const { name, key, value } = found;
    if (isReplaced(name, found, restore)) continue;
    const current = present.get(name);
    const newest = byName.get(name)![0]!;
    const isCurrent = (bytes: Uint8Array): boolean => current !== undefined && equalBytes(current.value, bytes);
    if (restore.sources.has(name)) {
      const advice = derivedAdviceOf(place, name, restore.sources.get(name)!);
      if (!isCurrent(value))
        skipped.push({ key, reason: `has another value for ${name}, which comes from another variable. ${advice}` });
      continue;
    }
    // After two restores, the backup can be newer than a lost revision. `replaced` shows that only until the history is compacted.
    if (restore.unchanged.has(name) && !restore.replaced.has(name) && current!.changedRevision > found.revision) {
      if (!isCurrent(value)) skipped.push({ key, reason: `has an older value for ${name} than the backup. ${discard}` });
      continue;
    }
    if (!equalBytes(newest.value, value)) {
      // No write would show the mirror that its object is outdated.
      const next = isCurrent(newest.value) ? `, which the cluster has. ${discard}` : '';
      if (!isCurrent(value) || next !== '')
        skipped.push({ key, reason: `has an older value for ${name} than the mirror ${newest.mirror}${next}` });
      continue;
    }
    const remover =
      current === undefined
        ? others.find((other) => showsRemoval(other, found, rescue.own.lost[at]!.name, newest.revision))
        : undefined;
    if (remover !== undefined) {
      const read = commandOfMirror(place, `cloud get ${shellWord(place.environment)} --mirror ${own.definition.name} --reveal`);
      const cause = `has ${name}, which was later removed from the target of ${remover.definition.name}`;
      skipped.push({ key, reason: `${cause}. If you need the value, read it with \`${read}\`, and set it. ${discard}` });
      continue;
    }
    const same = byName.get(name)!.filter((each) => equalBytes(each.value, value));
    const shown =
      restore.marked.has(name) && current !== undefined ? current.secret : same.find((each) => each.secret !== null)?.secret;
    // Without a sign, a new value counts as a secret, unless a target shows it to all its readers anyway.
    const secret =
      shown ?? (isCurrent(value) ? current!.secret : (current?.secret ?? false) || !same.some((each) => each.isUnencrypted));
    if (isCurrent(value) && current!.secret === secret) {
      equal.push({ name, key, value, secret });
      if (
        own.definition.variables === undefined ? found.secret === !secret && !restore.marked.has(name) : found.secret !== secret
      )
        skipped.push({ key, reason: `has an older mark for ${name} than the cluster. ${discard}` });
      continue;
    }
    changed.push({ name, key, value, secret });
    revisions.push(newest.revision);
    if (secret && (current === undefined ? shown === undefined : !current.secret)) marked.push(name);
    if (!secret && current?.secret !== false) unmarked.push(name);
    if (current === undefined && others.some((other) => lacksSince(other, name, newest.revision))) doubtful.push(name);
  }

  // An unknown target can have a newer value for one variable, even if this target has a still newer value for another one.
  const bound = rescue.others.includes(null) ? Math.min : Math.max;
  const command = (verb: string, names: readonly string[]): string =>
    commandOfMirror(place, [verb, ...[place.environment, ...names].map(shellWord)].join(' '));
  const notes = [
    marked.length > 0 &&
      `The import marks ${marked.join(', ')} as secret, because no target has the value as a plain one. ` +
        `For those that are no secrets, run \`${command('mark', marked)} --no-secret\``,
    // A mirror that was paused can have missed a later mark.
    unmarked.length > 0 &&
      `The import leaves ${unmarked.join(', ')} without a secret mark, because a target has the value as a plain one. ` +
        `For those that are secrets, run \`${command('mark', unmarked)} --secret\``,
    doubtful.length > 0 &&
      `Another target is newer and lacks ${doubtful.join(', ')}. If that was a removal, repeat it with \`${command('unset', doubtful)}\``,
  ].filter((note) => note !== false);
  return {
    changed,
    equal,
    skipped,
    notes,
    lostRevision: revisions.length === 0 ? null : revisions.reduce((a, b) => bound(a, b)),
  };
}

/** The readable targets, this one first. A variable has the same name in all of them, also if only one store has kept its spelling. */
function withCommonNames({ place, present, own, others }: Rescue): TargetTraces[] {
  const targets = [own, ...others.filter((other) => other !== null)];
  const stored = targets.flatMap(({ lost }) => lost.map(({ name }) => name));
  const spelled = stored.filter((name) => !usualName.test(name));
  return targets.map((target) => {
    const spell = spellerOf(target.definition, target.provider, place.environment, [...present.keys(), ...spelled]);
    // A name with small letters is no guess of the store.
    const lost = target.lost.map((each) =>
      each.name === each.name.toUpperCase() ? { ...each, name: spell(each.key, each.name) } : each,
    );
    return { ...target, lost };
  });
}

/**
 * Whether a target shows that a variable was removed after a revision. `stored` is its name in the store of the import.
 * A missing object can also be a delivery that has not ended.
 */
function showsRemoval(other: TargetTraces, { name }: LostValue, stored: string, revision: number): boolean {
  if (other.definition.layout === 'blob' && lacksSince(other, name, revision)) return true;
  const isLater = other.lost.some((each) => each.revision > revision);
  return (other.deleted ?? []).some(
    (each) => each.name === stored && (isLater || each.hadSameValue || each.revision >= revision),
  );
}

/** Whether a target that gets all variables has a later revision of the environment, but not the variable. */
function lacksSince({ definition, lost }: TargetTraces, name: string, revision: number): boolean {
  return (
    definition.variables === undefined &&
    lost.some((each) => each.revision > revision) &&
    !lost.some((each) => each.name === name)
  );
}
