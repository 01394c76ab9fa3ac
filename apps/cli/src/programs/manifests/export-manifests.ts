import { type Client, type Environment, seal } from '@env-cli/client';
import { writeYaml } from '@env-cli/formats/yaml';

import { namesOfScope } from '../../arguments/filled-argument.ts';
import { CliError, exitCodes, usageError } from '../../errors/cli-error.ts';
import { type Invocation, readOptions, withClient } from '../../invocation.ts';
import { printData, printMessage } from '../../output/io.ts';
import { formatJson } from '../../output/json.ts';
import { summarizeNames } from '../../output/name-list.ts';
import { exportedObjectOf, looksEncrypted } from './exported-object.ts';
import { type KeyFlags, publicKeyOf } from './public-key.ts';
import { ownVariables } from './variable-step.ts';

/** `env-cli export --manifest ENVIRONMENT`, or with a prefix that ends with `/`. Prints all objects, or none if there is an error. */
export async function exportManifests(
  invocation: Invocation,
  selection: string,
  { output, ...flags }: KeyFlags & { readonly output: string },
): Promise<void> {
  const { io } = invocation;
  if (output !== 'yaml' && output !== 'json') throw usageError('--manifest supports -o yaml and -o json');
  const environments = await withClient(invocation, (client) => selected(client, invocation, selection));
  const publicKey = environments.some(hasSecrets) ? await publicKeyOf(invocation, flags) : '';
  const items = environments.map((each) =>
    exportedObjectOf(each, ({ name, value }) =>
      seal({ publicKey, namespace: each.namespace, environment: each.name, variable: name, value: value! }),
    ),
  );
  // Each document has its marker, so that the output can be appended to a file.
  if (output === 'yaml') await printData(io, items.map((item) => `---\n${writeYaml(item)}`).join(''));
  else await printData(io, formatJson(selection.endsWith('/') ? { apiVersion: 'v1', kind: 'List', items } : items[0]));
  const own = environments.flatMap(ownVariables);
  const hidden = own.filter(({ template }) => template?.secret).map(({ name }) => name);
  if (hidden.length > 0)
    await printMessage(
      io,
      `The template of ${summarizeNames(hidden)} is marked as secret and cannot be sealed, so the manifest contains only its name.`,
    );
  const omitted = own.filter(looksEncrypted).map(({ name }) => name);
  if (omitted.length === 0) return;
  await printMessage(
    io,
    `The plain value of ${summarizeNames(omitted)} looks encrypted, so the manifest contains only its name.`,
  );
}

/** Reads one revision. The right `reveal` is needed only for environments with secrets. */
async function selected({ environments }: Client, invocation: Invocation, selection: string): Promise<readonly Environment[]> {
  const options = readOptions(invocation, 'masked');
  let { revision } = invocation.settings;
  if (!selection.endsWith('/')) {
    invocation.attempt = { environment: selection, atRevision: revision };
    const { environment } = await environments.get(selection, options);
    return [
      hasSecrets(environment) ? (await environments.get(selection, { ...options, view: 'full' })).environment : environment,
    ];
  }
  const masked: Environment[] = [];
  for await (const page of environments.list({ ...options, prefix: namesOfScope(selection) }).pages()) {
    masked.push(...page.items);
    ({ revision } = page);
  }
  if (masked.length === 0) {
    throw new CliError(
      exitCodes.notFound,
      `no environment starts with ${selection}. To list all environments, run 'env-cli list'.`,
    );
  }
  const names = masked.filter(hasSecrets).map(({ name }) => name);
  if (names.length === 0) return masked;
  const revealed = await environments.batchGet(names, { ...options, view: 'full', revision });
  const byName = new Map(revealed.environments.map((environment) => [environment.name, environment]));
  return masked.map((environment) => byName.get(environment.name) ?? environment);
}

function hasSecrets(environment: Environment): boolean {
  return ownVariables(environment).some(({ secret }) => secret);
}
