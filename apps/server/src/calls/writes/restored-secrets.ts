import { loadsCode } from '@env-cli/editing';
import {
  definitionOf,
  getEnvironment,
  guessesLevel,
  hasLinks,
  isInherited,
  type LaterSecrets,
  parentsOf,
  positionOf,
  type SessionUse,
} from '@env-cli/environments';
import { type EnvironmentReader, readSession, type ReadTables, toRevision } from '@env-cli/keyspace';
import { decodeUtf8, hexOf } from '@env-cli/support';
import type { WriteRequest } from '@env-cli/wire';

import { Refused } from '../errors/refusal.ts';
import { natural } from '../requests/integers.ts';
import { isEnvironmentName, namespaceOf } from '../requests/requested-names.ts';
import { type Demand, forOne } from '../rights/demand.ts';
import { demandOfCodeVariable } from '../rights/environment-demands.ts';
import { type Secrets, storedTextOf } from '../secrets/secrets.ts';

/** Whether the write restores an environment. {@link demandsOfRestores} then needs the newest state. */
export function restores({ operations }: WriteRequest): boolean {
  return operations.some(({ action }) => action.case === 'restore');
}

/**
 * A restore needs the right `reveal` if it returns to a plain value that has become a secret since. Every viewer can then read it.
 * It also needs that right for the values and links that need it in any write.
 */
export function demandsOfRestores(
  request: WriteRequest,
  tables: ReadTables,
  later: LaterSecrets,
  secrets: Secrets,
): readonly Demand[] {
  const namespace = namespaceOf(request);
  return request.operations.flatMap(({ environment: name, action }, at) => {
    // Apply refuses invalid names and revisions.
    if (action.case !== 'restore' || !isEnvironmentName(name)) return [];
    const revision = toRevision(natural(action.value.revision, `operations[${at}].revision`));
    const past = getEnvironment(tables, { namespace, name, revision });
    if (past.kind !== 'found') return [];
    const newest = getEnvironment(tables, { namespace, name, revision: null });
    const present = newest.kind === 'found' ? newest.environment : null;
    if (restoresLinks(past.environment, present)) return [forOne('reveal', namespace, name)];
    const isLaterSecret = later.at({ namespace, name }, revision, 'possible');
    for (const cursor = past.environment.variables(); cursor.next();) {
      if (!cursor.secret && isLaterSecret(cursor)) return [forOne('reveal', namespace, name)];
      if (!loadsCode(cursor.name, null) || present?.cursorAt(cursor.name)?.changedRevision === cursor.changedRevision) continue;
      const value = decodeUtf8(storedTextOf(secrets, { namespace, environment: name }, cursor.variable()));
      if (loadsCode(cursor.name, value)) return [demandOfCodeVariable(namespace, name, cursor.name)];
    }
    return [];
  });
}

/** Apply keeps the marks of present secrets. This refuses a restore that brings a removed secret back as a plain variable. */
export function requireKeptMarks(request: WriteRequest, use: SessionUse | null, tables: ReadTables, later: LaterSecrets): void {
  if (positionOf(tables).featureLevel < guessesLevel) return;
  // Apply responds to a retry with its first result.
  if (use !== null && readSession(tables, use.session)?.results.get(use.sequence)) return;
  const namespace = namespaceOf(request);
  for (const [at, { environment: name, action }] of request.operations.entries()) {
    if (action.case !== 'restore' || !isEnvironmentName(name)) continue;
    const revision = toRevision(natural(action.value.revision, `operations[${at}].revision`));
    const past = getEnvironment(tables, { namespace, name, revision });
    const newest = getEnvironment(tables, { namespace, name, revision: null });
    for (const cursor = past.kind === 'found' ? past.environment.variables() : null; cursor?.next();) {
      if (cursor.secret || isInherited(cursor, name)) continue;
      const isPresent = newest.kind === 'found' && newest.environment.cursorAt(cursor.name) !== null;
      if (!isPresent && later.wasRemovedSecret({ namespace, name }, cursor.name, revision))
        throw new Refused({ code: 'restore-unmarks', environment: name, variable: cursor.name, revision });
    }
  }
}

/** Whether a restore writes other parents or templates, which needs the right `reveal` in any write. */
function restoresLinks(past: EnvironmentReader, present: EnvironmentReader | null): boolean {
  if (present === null) return hasLinks(past.properties);
  if (parentsOf(past.properties).join() !== parentsOf(present.properties).join()) return true;
  if (!hasLinks(past.properties)) return false;
  const known = new Set(templatesOf(present));
  return templatesOf(past).some((template) => !known.has(template));
}

function templatesOf(environment: EnvironmentReader): string[] {
  return [...definitionOf(environment).variables.values()].flatMap(({ name, hash, details }) =>
    details?.template ? [JSON.stringify([name, hexOf(hash!), details.template.secret, details.template.references])] : [],
  );
}

/** Without the history, each restore can return to such a value. */
export function demandsOfUnseenRestores(request: WriteRequest): readonly Demand[] {
  return request.operations
    .filter(({ action }) => action.case === 'restore')
    .map(({ environment }) => forOne('reveal', namespaceOf(request), environment));
}
