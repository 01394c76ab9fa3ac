import type { Client, Operation, Updates } from '@env-cli/client';
import { stateVariable } from '@env-cli/rotation';

import type { Invocation } from '../../invocation.ts';
import { readIfAllowed } from '../../writing/kept-values.ts';
import { listRotations } from '../../writing/listed-rotations.ts';
import { readRotated } from '../../writing/rotated-values.ts';

interface ImportedLine {
  readonly variables: Updates;
  /** Whether the import removes the other variables. */
  readonly replace: boolean;
}

interface KeptVariables {
  readonly names: readonly string[];
  /** The environments with the states of their rotations. */
  readonly states: readonly string[];
}

/**
 * The environments that rotations write, including their states. Each function returns the present variables that an import must keep.
 * One list replaces a preview of each line, which would make a large import several times slower.
 */
export async function rotatedByEnvironment(
  invocation: Invocation,
  client: Client,
  prefix: string,
): Promise<Map<string, (line: ImportedLine) => Promise<KeptVariables>>> {
  // The search takes about a second in a large namespace, and a new folder has nothing to keep. If this read fails, the search runs.
  const pages = client.environments.list({ prefix, pageSize: 1, namesOnly: true }).pages();
  const first = prefix === '' ? undefined : (await pages.next().catch(() => null))?.value;
  if (first && first.items.length === 0 && !first.nextPageToken && !first.absentPrefixes?.length) return new Map();
  const rotations = await listRotations(invocation, client, 'whether the import replaces rotated variables');
  const keptIn = async (environment: string, { variables, replace }: ImportedLine): Promise<KeptVariables> => {
    const present = await readIfAllowed(client, environment, 'masked');
    const own = (present?.variables ?? [])
      .filter(({ name, origin }) => origin === undefined && (replace || Object.hasOwn(variables, name)))
      .map(({ name }) => name);
    const naming = rotations.filter(({ state }) => state.environment === environment);
    if (naming.length === 0 || own.length === 0) return { names: own, states: [] };
    const names = new Set<string>();
    const states: string[] = [];
    for (const { name, state } of naming) {
      // An old state does not name its variables.
      const claimed = state.variables ?? (await readRotated(client.environments, environment, 0, {})).map((each) => each.name);
      const affected = own.filter((each) => claimed.includes(each));
      // Any editor can create a state that names this environment.
      const isProved = state.variables === undefined || (await haveOneAuthor(client, name, environment, claimed));
      const kept = isProved ? affected : await rotatedAmong(client, environment, affected, variables);
      for (const each of kept) names.add(each);
      if (kept.length > 0) states.push(name);
    }
    return { names: own.filter((name) => names.has(name)), states };
  };
  return new Map(
    rotations.flatMap(({ name, state }) => [name, state.environment]).map((name) => [name, (line) => keptIn(name, line)]),
  );
}

/** Whether the author of a state has also written one of its variables. */
async function haveOneAuthor(client: Client, state: string, environment: string, variables: readonly string[]): Promise<boolean> {
  const [author] = await authorsOf(client, state, [stateVariable]);
  return author !== undefined && (await authorsOf(client, environment, variables)).includes(author);
}

/** The last authors of own variables, as far as the history has them. */
async function authorsOf(client: Client, environment: string, names: readonly string[]): Promise<string[]> {
  const present = await readIfAllowed(client, environment, 'masked');
  const authors: string[] = [];
  for (const { name, origin, template, modifyRevision: revision } of present?.variables ?? []) {
    if (!names.includes(name) || origin !== undefined || template !== undefined) continue;
    const pages = client.environments.history(environment, { revision, home: present!.home ?? false, pageSize: 1 }).pages();
    const change = (await pages.next().catch(() => null))?.value?.items[0];
    if (change?.revision === revision) authors.push(change.principal);
  }
  return authors;
}

/** Asks the member, which knows the rights of the author. If it cannot tell, all of the names count. */
async function rotatedAmong(
  { environments }: Client,
  environment: string,
  names: readonly string[],
  updates: Updates,
): Promise<readonly string[]> {
  if (names.length === 0) return [];
  const variables = Object.fromEntries(Object.entries(updates).filter(([name]) => names.includes(name)));
  const removed = names.filter((name) => !Object.hasOwn(variables, name));
  const operations: Operation[] = [
    ...(removed.length < names.length ? [{ kind: 'set', environment, variables } as const] : []),
    ...(removed.length > 0 ? [{ kind: 'unset', environment, names: removed } as const] : []),
  ];
  const answer = await environments.write({ operations }, { dryRun: true, warningsOnly: true }).catch(() => null);
  return answer?.preview?.warnings?.flatMap((each) => (each.code === 'ROTATED_VARIABLE' ? each.variables : [])) ?? names;
}
