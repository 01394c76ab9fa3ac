import type { Client, EnvCliError, Environment, SetOptions, Updates, Variable, WriteAnswer } from '@env-cli/client';
import { type ResolvedVariable, withContainers } from '@env-cli/formats';

interface FileContent {
  readonly environment: string;
  readonly variables: Updates;
  readonly resolved: readonly ResolvedVariable[];
}

export interface FileWrite {
  readonly response: WriteAnswer;
  /** The inherited variables and templates to which the file gives an own value. */
  readonly overridden: readonly string[];
  /** The variables that are secrets because they contain one. */
  readonly marked: readonly string[];
  /** The variables before the write. Empty without the right to read them. */
  readonly before: readonly Variable[];
}

/** Writes the variables of a file. An export contains resolved values, so a derived variable with an equal value keeps its link. */
export async function writeFileVariables(
  client: Client,
  file: FileContent,
  { replace, ...options }: SetOptions & { readonly replace: boolean },
): Promise<FileWrite> {
  const { environment } = file;
  const masked = await readIfAllowed(client, environment, 'masked');
  const before = masked?.variables ?? [];
  const containers = secretContainers(file, before);
  const given: Updates = {
    ...file.variables,
    ...Object.fromEntries(containers.map(({ name, value }) => [name, { value, secret: true }])),
  };
  const marked = containers.map(({ name }) => name);
  if (masked === null || !(masked.links?.parents.length || masked.variables.some(isDerived)))
    return {
      response: await client.environments[replace ? 'replace' : 'set'](environment, given, options),
      overridden: [],
      marked,
      before,
    };
  const derivedOf = ({ variables }: Environment): Variable[] =>
    variables.filter((each) => isDerived(each) && Object.hasOwn(given, each.name));
  const needsSecrets = derivedOf(masked).some(({ secret }) => secret);
  const present = (needsSecrets ? await readIfAllowed(client, environment, 'full') : null) ?? masked;
  const derived = derivedOf(present);
  const kept = new Set(derived.filter((each) => holds(each, given[each.name]!)).map(({ name }) => name));
  const removed = present.variables.filter(({ name, origin }) => replace && origin === undefined && !Object.hasOwn(given, name));
  const { ifRevision } = options;
  const revision = ifRevision ?? (replace ? present.modifyRevision : undefined);
  const response = await client.environments.write(
    {
      operations: [
        { kind: 'set', environment, variables: Object.fromEntries(Object.entries(given).filter(([name]) => !kept.has(name))) },
        { kind: 'unset', environment, names: removed.map(({ name }) => name) },
      ],
      conditions: revision === undefined ? [] : [{ kind: 'at-revision', environment, revision }],
    },
    { ...options, ...(ifRevision === undefined && present.home !== undefined && { home: present.home }) },
  );
  return { response, marked, before, overridden: derived.map(({ name }) => name).filter((name) => !kept.has(name)) };
}

/** The variables into which a reference has copied a secret. A variable keeps its present mark, unless the import declares one. */
function secretContainers({ variables, resolved }: FileContent, before: readonly Variable[]): readonly ResolvedVariable[] {
  const stored = new Set(before.filter(({ secret }) => secret).map(({ name }) => name));
  const isSecret = (name: string): boolean => {
    const update = variables[name]!;
    return (typeof update === 'string' ? undefined : update.secret) ?? stored.has(name);
  };
  const secrets = withContainers(resolved.map(({ name }) => name).filter(isSecret), resolved);
  return resolved.filter(({ sources }) => sources.some((source) => secrets.has(source)));
}

/** Returns null after a refusal. If its cause also concerns the write, the write reports it. */
async function readIfAllowed({ environments }: Client, name: string, view: 'masked' | 'full'): Promise<Environment | null> {
  try {
    return (await environments.get(name, { view })).environment;
  } catch (error) {
    if (['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'RESOURCE_EXHAUSTED'].includes((error as EnvCliError).code)) throw error;
    return null;
  }
}

function isDerived({ origin, template }: Variable): boolean {
  return origin !== undefined || template !== undefined;
}

function holds({ value, template, secret }: Variable, update: Updates[string]): boolean {
  if (typeof update === 'string') return update === value;
  return (
    ('template' in update ? update.template === template?.text : update.value === value) && (update.secret ?? secret) === secret
  );
}
