import { type Client, EnvCliError, type NewestReadOptions, type Schema } from '@env-cli/client';

import { ifPermitted } from './rights.ts';

function covers(scope: string, name: string): boolean {
  return scope === '' || scope.endsWith('/') ? name.startsWith(scope) : name === scope;
}

function withOtherEnd(scope: string): string {
  return scope.endsWith('/') ? scope.slice(0, -1) : `${scope}/`;
}

/** Null if the rights of the caller or the region cannot decide it. A warning must not stop its verb. */
async function hasEnvironment(client: Client, scope: string, options: NewestReadOptions): Promise<boolean | null> {
  return await ifPermitted(client, 'list', scope, async () => {
    // A name is the first of all names that start with it.
    for await (const { name } of client.environments.list({ ...options, prefix: scope, namesOnly: true, pageSize: 1 }))
      return covers(scope, name);
    return false;
  }).catch((error: unknown) => {
    if (error instanceof EnvCliError) return null;
    throw error;
  });
}

function warningOf({ name, scope }: Schema, advice: string): string {
  return `The schema ${name} checks nothing, because its scope ${scope} matches no environment. ${advice}`;
}

function slashAdvice(scope: string): string {
  return `For ${scope.endsWith('/') ? 'one environment' : 'a folder'}, write ${withOtherEnd(scope)} as the scope.`;
}

/** Names the schemas of manifests that apply to no environment. `declared`: the environments that the same plan writes. */
export async function emptyScopeWarnings(
  client: Client,
  schemas: readonly Schema[],
  declared: readonly string[],
): Promise<readonly string[]> {
  const isUsed = async (scope: string): Promise<boolean | null> =>
    declared.some((name) => covers(scope, name)) || (await hasEnvironment(client, scope, {}));
  const warnings: string[] = [];
  for (const schema of schemas) {
    const { scope } = schema;
    if (scope === '' || (await isUsed(scope)) !== false) continue;
    const isNewFolder = scope.endsWith('/') && (await isUsed(withOtherEnd(scope))) !== true;
    warnings.push(warningOf(schema, isNewFolder ? 'Create one, or correct the scope.' : slashAdvice(scope)));
  }
  return warnings;
}

/** Names the stored schemas that miss environments of `checked` only because of the slash at the end of their scope. */
export async function wrongSlashWarnings(
  client: Client,
  checked: string,
  options: NewestReadOptions,
): Promise<readonly string[]> {
  const warnings: string[] = [];
  for await (const schema of client.schemas.list(options)) {
    const { scope } = schema;
    const meant = withOtherEnd(scope);
    if (scope === '' || !(covers(checked, meant) || covers(meant, checked))) continue;
    if ((await hasEnvironment(client, meant, options)) === true && (await hasEnvironment(client, scope, options)) === false)
      warnings.push(warningOf(schema, slashAdvice(scope)));
  }
  return warnings;
}
