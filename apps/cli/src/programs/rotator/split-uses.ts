import { type Client, EnvCliError, type Use } from '@env-cli/client';

import { parallelListsMax, usesOf } from './evidence.ts';
import type { Plan } from './plan.ts';

/** A URL with a user before its password, or a connection string with a field for the user. */
const namesUser = /:\/\/[^\s/:@]+:[^\s@]*\$\{|\b(?:user(?:name| id)?|uid)\s*=/i;

/** The environments and templates that would get the new password beside the old user, each with its remedy. */
export async function findSplitUses(client: Client, { environment: source, variables: names }: Plan): Promise<string[]> {
  const list = async (variable: string): Promise<Use[]> =>
    (await usesOf(client, { environment: source, variable }, 'strong')).uses;
  const withUser = new Map((await list(names.user)).map(({ environment, variables }) => [environment, variables]));
  const problemsOf = async ({ environment, variables }: Use): Promise<string[]> => {
    const reference = `\${${environment === source ? '' : `${source}:`}${names.user}}`;
    const users = withUser.get(environment) ?? [];
    const alone = variables.filter((name) => !users.includes(name) && (environment !== source || name !== names.password));
    const split = users.length === 0 ? alone : await connectionStrings(client, environment, alone);
    return split.map((name) => `${name} in ${environment} takes the password without its user. Take the user from ${reference}`);
  };
  // A frozen dependent keeps its values.
  const uses = (await list(names.password)).filter(({ state }) => state !== 'frozen');
  const problems: string[] = [];
  for (let at = 0; at < uses.length; at += parallelListsMax)
    problems.push(...(await Promise.all(uses.slice(at, at + parallelListsMax).map(problemsOf))).flat());
  return problems;
}

/** Those of the variables whose own template names a user. Without the right to reveal them, there are none. */
async function connectionStrings(client: Client, environment: string, variables: readonly string[]): Promise<string[]> {
  const templates = async (names: readonly string[], view: 'masked' | 'full') => {
    if (names.length === 0) return [];
    const read = await client.environments.get(environment, { variables: names, view, consistency: 'strong', home: false });
    return read.environment.variables.filter(({ template, origin }) => template !== undefined && origin === undefined);
  };
  try {
    const masked = await templates(variables, 'masked');
    const hidden = masked.filter(({ template }) => template!.text === null).map(({ name }) => name);
    const all = [...masked, ...(await templates(hidden, 'full'))];
    return all.filter(({ template }) => namesUser.test(template!.text ?? '')).map(({ name }) => name);
  } catch (error) {
    if (error instanceof EnvCliError && error.reason === 'ACCESS_DENIED') return [];
    throw error;
  }
}
