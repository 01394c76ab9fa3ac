import { listNote, noteOfKeptGrant, notesOfMatches } from '@env-cli/editing';
import { getEnvironment, linkGrantsOf, readSources } from '@env-cli/environments';
import type { ChangeReader, ReadTables } from '@env-cli/keyspace';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import type { Move } from './move-comparison.ts';
import type { NameUsers } from './name-users.ts';
import type { TriedWrite } from './preview-sight.ts';
import { type Warning, warningsOf } from './warning.ts';

/** Moves and renames of one write that get warnings. */
const subjectsMax = 64;

/** About the rules, targets and writers that know the old name of an environment or a variable. */
export function warningsOfNames(snapshot: Snapshot, users: NameUsers, write: TriedWrite, moves: readonly Move[]): Warning[] {
  const { operations } = write.body;
  if (!operations.some(({ kind }) => kind === 'delete' || kind === 'unset')) return [];
  const named = new Set(operations.map(({ environment }) => environment));
  const changes = write.changes.filter((change) => snapshot.rights.allows('read', change));
  return [
    ...moves
      .slice(0, subjectsMax)
      .flatMap((move) => warningsOf('NAME_IN_USE', move.from.name, notesOfMove(snapshot, users, write.tables, move))),
    ...warningsOf(
      'PROTECTION_LOST',
      '',
      notesOfReplacements(
        users,
        changes.filter(({ name }) => named.has(name)),
        moves,
      ),
    ),
    ...[...Map.groupBy(changes, renameOf)].slice(0, subjectsMax).flatMap(([rename, family]) => {
      const subject = family.find(({ name }) => named.has(name));
      if (rename === '' || !subject) return [];
      return [
        ...warningsOfLeftRules(users, subject.name, rename.split(' ')[0]!, family),
        ...warningsOf('NAME_IN_USE', subject.name, notesOfRename(users, rename, family, named)),
      ];
    }),
  ];
}

function notesOfMove({ rights }: Snapshot, users: NameUsers, after: ReadTables, { from, to }: Move): string[] {
  const { namespace } = to;
  const grantors = readSources(after, namespace, to.name).filter((name) => {
    const found = getEnvironment(after, { namespace, name, revision: null });
    const grants =
      found.kind === 'found' && rights.allows('read', found.environment) ? linkGrantsOf(found.environment.properties) : [];
    return grants.some(({ scope }) => scope === from.name);
  });
  return [
    ...notesOfMatches(
      { from: from.name, to: to.name },
      {
        before: users.matches(from.name, from.labelsBefore()),
        after: users.matches(to.name, to.labelsAfter()),
        unlisted: [from, to].flatMap(({ name }) => users.unlisted(name)),
      },
    ),
    ...users.notesOfWriters(from),
    ...users.notesOfRotations(from.name, `Set its field environment to ${to.name}`),
    ...grantors.map((name) => noteOfKeptGrant(name, from.name)),
  ];
}

/** A write can replace an environment by one with other variables. That is no move, and no rule refuses it. */
function notesOfReplacements(users: NameUsers, own: readonly ChangeReader[], moves: readonly Move[]): string[] {
  const moved = new Set(moves.flatMap(({ from, to }) => [from, to]));
  const namesOf = (kind: ChangeReader['kind']): string[] =>
    own.filter((change) => change.kind === kind && !moved.has(change)).map(({ name }) => name);
  const strength = Math.max(-1, ...namesOf('deleted').map((name) => users.strengthOf(name)));
  return listNote(
    'The write deletes a protected environment, and these new ones have less protection or none',
    namesOf('created').filter((name) => users.strengthOf(name) < strength),
  );
}

/** `OLD NEW` if a change removes one variable and adds one. Otherwise empty. */
function renameOf(change: ChangeReader): string {
  const [removed, added]: [string[], string[]] = [[], []];
  for (const { name, before, after } of change.variableChanges())
    if (before === null || after === null) (after === null ? removed : added).push(name);
  return removed.length === 1 && added.length === 1 ? `${removed[0]} ${added[0]}` : '';
}

/** Of the warnings about a rename, only these name a variable. The console has its own sentence for them. */
function warningsOfLeftRules(users: NameUsers, environment: string, from: string, family: readonly ChangeReader[]): Warning[] {
  return family
    .flatMap(({ name }) => users.schemasWithRule(name, from))
    .map((schema) => {
      const message = `The schema ${schema} has a rule for ${from}, which no longer applies to the value.`;
      return { code: 'NAME_IN_USE', environment, variables: [from], message };
    });
}

function notesOfRename(users: NameUsers, rename: string, family: readonly ChangeReader[], named: ReadonlySet<string>): string[] {
  const [from = '', to = ''] = rename.split(' ');
  const schemas = family.flatMap(({ name }) => users.schemasWithRule(name, to));
  const mirrors = family.flatMap((change) => users.mirrorsOf(change.name, change.labelsAfter()));
  const written = family.filter(({ name }) => named.has(name));
  return [
    ...schemas.map((schema) => `The schema ${schema} has a rule for ${to}.`),
    ...listNote(
      `These replace ${from} by ${to} at their targets`,
      mirrors.map(({ definition }) => `the mirror ${definition.name}`),
    ),
    ...family.flatMap((change) => users.notesOfWriters(change, from)),
    ...written.flatMap(({ name }) => users.notesOfRotations(name, `If it writes ${from}, name ${to} in its field variables`)),
  ];
}
