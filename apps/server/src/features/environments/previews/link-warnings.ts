import {
  isInScope,
  isMarkedFrozen,
  type LinkGrant,
  linkGrantsOf,
  linkLists,
  parentsOf,
  partsWithOrigins,
  readLinkList,
} from '@env-cli/environments';
import { type EnvironmentReader, type VariableCursor, VariableFinder } from '@env-cli/keyspace';

import { aboutVariables, commandOf, listed, type Warning, warningsOf } from './warning.ts';
import { BudgetSpent, type WrittenEnvironment } from './written-environment.ts';

/** Dependents of one source that are searched for values that a new secret mark misses. */
const dependentsMax = 1_000;

/** About the parents, dependents and link grants of an environment. */
export function warningsOfLinks(written: WrittenEnvironment): Warning[] {
  const { name, operations } = written;
  const grants = operations.filter((each) => each.kind === 'link-grants');
  const warnings = [...(grants.length > 0 ? ofRevocations(written) : []), ...ofRestore(written)];
  try {
    warnings.push(...ofMissedDependents(written));
    if (operations.some(({ kind }) => kind === 'set-parents')) warnings.push(...ofLostOverrides(written));
    for (const grant of grants.flatMap(({ give }) => give)) warnings.push(...ofUngrantedParts(written, grant));
    return warnings;
  } catch (error) {
    if (!(error instanceof BudgetSpent)) throw error;
    return [...warnings, ...warningsOf('INCOMPLETE', name, [`The links of ${name} are too large for a complete check.`])];
  }
}

/** A mark reaches neither a frozen dependent nor an override. */
function ofMissedDependents(written: WrittenEnvironment): Warning[] {
  const { namespace, name: source, write, inputs } = written;
  // A repeated mark changes nothing, and shows what is still readable.
  const repeated = [...inputs.values()].filter(({ secret, value, facts }) => secret && (value === null || facts?.isKept));
  const marked = new Set([
    ...written.changed(({ before, after }) => after?.secret === true && !before?.secret),
    ...repeated.map(({ name }) => name),
  ]);
  const all = marked.size === 0 ? [] : readLinkList(write.tables, linkLists.dependents(namespace, source), '', dependentsMax + 1);
  const names = all.slice(0, dependentsMax);
  const warnings = names.flatMap((environment): Warning[] => {
    const dependent = environment === source ? null : written.linked(environment);
    if (dependent === null) return [];
    const overrides = namesIn(
      dependent,
      ({ name, secret, origin }) => !secret && (origin || environment) === environment && marked.has(name),
    );
    const hasMarkedPart = (cursor: VariableCursor): boolean =>
      partsWithOrigins(cursor.variable(), environment).some(([origin, { name }]) => origin === source && marked.has(name));
    const frozen = isMarkedFrozen(dependent.properties)
      ? namesIn(dependent, (cursor) => !cursor.secret && hasMarkedPart(cursor))
      : [];
    if (overrides.length + frozen.length === 0) return [];
    const [mark, check] = [written.command('mark', environment, [...overrides, '--secret']), commandOf(namespace, ['check'])];
    const code = 'MARK_MISSES_DEPENDENTS';
    return [
      ...aboutVariables({
        code,
        environment,
        variables: overrides,
        command: mark,
        message: `${environment} has its own value for ${listed(overrides)}, which viewers can still read. To mark that too, run '${mark}'.`,
      }),
      ...aboutVariables({
        code,
        environment,
        variables: frozen,
        command: check,
        message: `Frozen dependents get no new secret mark, so viewers can still read ${listed(frozen)} in ${environment}. Replace the value, or end the freeze: '${check}' shows its cause.`,
      }),
    ];
  });
  const isNew = written.changed(({ name, before }) => before === null && marked.has(name)).length === marked.size;
  const isComplete = isNew || (all.length === names.length && names.every((name) => written.allows('read', name)));
  const rest = `Some dependents of ${source} were not checked. The secret mark does not reach those that are frozen or have their own value.`;
  return [...warnings, ...warningsOf('INCOMPLETE', source, isComplete ? [] : [rest])];
}

/** A base wins over its own descendant if a later parent brings it in again. */
function ofLostOverrides(written: WrittenEnvironment): Warning[] {
  const [{ name: environment }, present] = [written, written.after()];
  if (present === null || parentsOf(present.properties).length < 2) return [];
  const ancestorsOf = (start: string): string[] => {
    const names = new Set([start]);
    for (const name of names)
      for (const parent of parentsOf(written.linked(name)!.properties)) if (written.linked(parent)) names.add(parent);
    return [...names].slice(1);
  };
  return ancestorsOf(environment).flatMap((loser) => {
    const overrides = new Set(namesIn(written.linked(loser), ({ origin }) => (origin || loser) === loser));
    return ancestorsOf(loser).flatMap((base) => {
      const variables = namesIn(written.linked(environment), ({ origin, name }) => origin === base && overrides.has(name));
      const message =
        `${environment} gets ${listed(variables)} from ${base}, and not the overrides of ${loser}. ` +
        `A later parent also wins with the values that it inherits. Let only the first parent bring in ${base}, or set own values.`;
      return aboutVariables({ code: 'OVERRIDE_LOST', environment, variables, message });
    });
  });
}

/** A granted template or inherited variable needs further link grants. */
function ofUngrantedParts(written: WrittenEnvironment, { scope, variables: granted }: LinkGrant): Warning[] {
  const [{ namespace, name: environment }, source] = [written, written.after()];
  return granted.flatMap((name): Warning[] => {
    const cursor = written.sight?.hidingsOf(environment)?.has(name) ? null : written.linked(environment)?.cursorAt(name);
    if (!cursor || cursor.origin === '') return [];
    const lacking = new Map<string, Set<string>>();
    for (const [origin, { name: part }] of partsWithOrigins(cursor.variable(), environment))
      for (const owner of source!.cursorAt(part)?.origin === origin ? [environment, origin] : [origin]) {
        const isKnown = written.allows('read', owner) || (owner === cursor.origin && part === name);
        const isGranted = grantsOf(written.linked(owner)).some((each) => isInScope(each.scope, scope) && covers(each, part));
        if (owner !== scope && isKnown && !isGranted) lacking.set(owner, (lacking.get(owner) ?? new Set<string>()).add(part));
      }
    const commands = [...lacking].map(([owner, names]) => grantCommand(namespace, owner, { scope, variables: [...names] }));
    if (commands.length === 0) return [];
    const needs = cursor.isTemplate ? 'is a template, and each of its parts needs' : 'is inherited, and its origin needs';
    const doubt = [...lacking.keys()].every((owner) => written.allows('read', owner)) ? '' : ' You cannot see whether it exists.';
    const message = `${name} ${needs} a link grant too. Run '${commands.join("' and '")}'.${doubt}`;
    return [{ code: 'PART_NOT_GRANTED', environment, variables: [name], message, command: commands.join(' && ') }];
  });
}

function ofRevocations(written: WrittenEnvironment): Warning[] {
  const [{ namespace, name: environment }, source, kept] = [written, written.before(), grantsOf(written.after())];
  // A move of a dependent replaces its link grant.
  if (written.write.body.operations.some(({ kind }) => kind === 'delete')) return [];
  return grantsOf(source).flatMap((revoked) => {
    const { scope } = revoked;
    if (kept.some((each) => each.scope === scope)) return [];
    const granted = new Set(namesIn(source, ({ name }) => covers(revoked, name)));
    const secrets = namesIn(source, ({ name, secret }) => secret && covers(revoked, name));
    const command = commandOf(namespace, ['link', 'show', environment]);
    const others = kept
      .filter(
        (other) =>
          (isInScope(other.scope, scope) || isInScope(scope, other.scope)) &&
          (other.variables.length === 0 ? granted.size > 0 : other.variables.some((name) => granted.has(name))),
      )
      .map((other): Warning => {
        const grant = `${other.scope || '/'} (${listed(other.variables) || 'all variables'})`;
        const message = `${isInScope(scope, other.scope) ? other.scope : scope} can still use ${environment} through the link grant for ${grant}. To review the link grants, run '${command}'.`;
        return { code: 'ACCESS_REMAINS', environment, message, command };
      });
    const message = `Dependents keep the secrets that they already have. If the users of ${scope || '/'} must lose access, replace ${listed(secrets)}.`;
    return [...others, ...aboutVariables({ code: 'ACCESS_REMAINS', environment, variables: secrets, message })];
  });
}

/** What a rollback does not bring back. */
function ofRestore(written: WrittenEnvironment): Warning[] {
  const { namespace, name: environment, restoredRevision: revision } = written;
  const [past, present] = revision === undefined ? [] : [written.before(revision), written.after()];
  if (!past || !present) return [];
  const lost = grantsOf(past).filter(({ scope, variables }) => {
    const kept = grantsOf(present).find((each) => each.scope === scope);
    return !kept || (variables.length === 0 ? kept.variables.length > 0 : !variables.every((name) => covers(kept, name)));
  });
  const hasSource = (cursor: VariableCursor): boolean =>
    cursor.origin !== '' &&
    !written.sight?.hidingsOf(environment)?.has(cursor.name) &&
    partsWithOrigins(cursor.variable(), environment).some(([origin]) => origin !== environment);
  const [isLaterSecret, redactionOf] = [
    written.snapshot.laterSecretsOf(written, revision!),
    written.snapshot.redactionsOf(written, revision!),
  ];
  const finders = [past, present, written.before()].map((each) => each && new VariableFinder(each));
  const variables = [...new Set([...namesIn(past, hasSource), ...namesIn(present, hasSource)])].toSorted().filter((name) => {
    const [one, other, before] = finders.map((finder) => finder?.find(name));
    if (!one || !other) return true;
    // The write can give a source a guess. For a value that the caller cannot read, only the revisions may decide.
    const isHidden = redactionOf?.(one) || ((one.secret || other.secret || isLaterSecret(one)) && !written.allows('reveal'));
    return isHidden ? before?.changedRevision !== one.changedRevision : !one.hasSameContent(other);
  });
  return [
    ...lost.map((grant): Warning => {
      const command = grantCommand(namespace, environment, grant);
      const message = `A rollback restores no link grant. To give that of revision ${revision} again, run '${command}'.`;
      return { code: 'LINK_GRANT_NOT_RESTORED', environment, message, command };
    }),
    ...aboutVariables({
      code: 'SOURCES_CHANGED',
      environment,
      variables,
      message: `Because sources have changed, these variables still differ from revision ${revision}: ${listed(variables)}.`,
    }),
  ];
}

function grantCommand(namespace: string, source: string, { scope, variables }: LinkGrant): string {
  return commandOf(namespace, [
    'link',
    'grant',
    source,
    scope || '/',
    ...(variables.length === 0 ? [] : ['--only', variables.join()]),
  ]);
}

function grantsOf(source: EnvironmentReader | null): LinkGrant[] {
  return source === null ? [] : linkGrantsOf(source.properties);
}

/** A link grant without names covers all variables. */
function covers({ variables }: LinkGrant, name: string): boolean {
  return variables.length === 0 || variables.includes(name);
}

function namesIn(environment: EnvironmentReader | null, accepts: (cursor: VariableCursor) => boolean): string[] {
  const names: string[] = [];
  for (const cursor = environment?.variables(); cursor?.next();) if (accepts(cursor)) names.push(cursor.name);
  return names;
}
