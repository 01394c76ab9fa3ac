import type { Client, EnvCliError, Environment, SetOptions, Updates, Variable, WriteAnswer } from '@env-cli/client';

export interface FileWrite {
  readonly response: WriteAnswer;
  /** The inherited variables and templates to which the file gives an own value. */
  readonly overridden: readonly string[];
}

/** Writes the variables of a file. An export contains resolved values, so a derived variable with an equal value keeps its link. */
export async function writeFileVariables(
  client: Client,
  environment: string,
  given: Updates,
  { replace, ...options }: SetOptions & { readonly replace: boolean },
): Promise<FileWrite> {
  const masked = await readIfAllowed(client, environment, 'masked');
  if (masked === null || !(masked.links?.parents.length || masked.variables.some(isDerived)))
    return { response: await client.environments[replace ? 'replace' : 'set'](environment, given, options), overridden: [] };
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
  return { response, overridden: derived.map(({ name }) => name).filter((name) => !kept.has(name)) };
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
