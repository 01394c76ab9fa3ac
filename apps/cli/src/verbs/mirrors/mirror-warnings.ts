import type { Client, EnvCliError, Mirror, MirrorDefinition } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import type { Invocation } from '../../invocation.ts';
import { readForWarning } from '../../output/warnings.ts';

/** The definition that a mirror gets, and the one that it has. `current` is null for a new mirror. */
export interface Redefinition {
  readonly definition: MirrorDefinition;
  readonly current: Mirror | null;
}

/** Says what a definition destroys or shows at the target. */
export async function definitionWarnings(invocation: Invocation, client: Client, change: Redefinition): Promise<string[]> {
  const { definition, current } = change;
  const { name } = definition;
  const begins = (has: (mirror: MirrorDefinition) => boolean): boolean => has(definition) && (current === null || !has(current));
  const reachesMore = (has: (mirror: MirrorDefinition) => boolean): boolean =>
    begins(has) || (has(definition) && changesSelection(change));
  const warnings: string[] = [];
  // An update without a choice of variables keeps the present one.
  const exposure = exposureOf({ ...current, ...definition });
  const exposes = exposure !== null && reachesMore((mirror) => exposureOf(mirror) !== null);
  if (exposes && (await maySelectSecrets(invocation, client, definition)))
    warnings.push(`the mirror ${name} writes secrets as ordinary values. ${exposure}`);
  if (reachesMore(replacesVariables))
    warnings.push(
      `the mirror ${name} replaces variables that a workload already has. No rollback or withdrawal restores their old values. ` +
        'To keep them, use --existing-variables refuse.',
    );
  if (begins(encryptsAdopted))
    warnings.push(
      `when the mirror ${name} encrypts an adopted parameter, programs get ciphertext unless they ask for decryption. ` +
        'Earlier versions of the parameter stay readable as plain text, so change its value too.',
    );
  if (downgrades(definition))
    warnings.push(`the mirror deletes each advanced parameter that fits the standard tier, and creates it again.
Programs cannot read it for 30 s or more. Its old versions, labels and resource shares are lost.
Later writes start no such change. To stop it, or before you repeat it, run 'env-cli mirror update ${shellWord(name)} --no-downgrade-tier'.`);
  if (interruptsDowngrade(change))
    warnings.push(
      'parameters that were deleted for the change of their tier can still be missing. ' +
        `Do not pause or delete the mirror until 'env-cli mirror wait ${shellWord(name)}' succeeds, or they stay missing.`,
    );
  return warnings.map((warning) => `Warning: ${warning}`);
}

/** Says what a pause stops, apart from the delivery of new changes. */
export function pauseWarnings({ target }: Mirror): string[] {
  return target.provider === 'azure-key-vault' && target.validityMs
    ? ['Warning: a paused mirror does not renew its secrets in Key Vault. Resume it before they expire.']
    : [];
}

/** Whether an environment can leave the selection, so that the mirror withdraws its objects. */
export function withdrawsObjects({ definition: { prefix = '', selector = '', withdrawal }, current }: Redefinition): boolean {
  if (current === null || withdrawal === 'leave') return false;
  return !current.prefix.startsWith(prefix) || (selector !== '' && selector !== current.selector);
}

/** `forecastError` shows whether the leader runs an earlier version. */
export function earlierLeaderWarnings(change: Redefinition, forecastError: EnvCliError | null): string[] {
  if (forecastError?.code !== 'UNIMPLEMENTED' || !withdrawsObjects(change)) return [];
  return [
    `Warning: if the mirror ${change.definition.name} no longer selects an environment, a leader before 0.6.0 also deletes its adopted objects. ` +
      'They stay only if all members were upgraded before this change.',
  ];
}

function changesSelection({ definition: { prefix = '', selector = '' }, current }: Redefinition): boolean {
  return current !== null && (prefix !== current.prefix || selector !== current.selector);
}

/** Whether the change turns `--downgrade-tier` off while some parameters can exist only as copies. The members then allow a pause. */
export function interruptsDowngrade({ definition, current }: Redefinition): boolean {
  return current !== null && downgrades(current) && !downgrades(definition) && current.pendingCount + current.failedCount > 0;
}

function downgrades({ target }: MirrorDefinition): boolean {
  return target.provider === 'aws-ssm' && target.downgradeTier === true;
}

function replacesVariables({ target }: MirrorDefinition): boolean {
  return 'existingVariables' in target && target.existingVariables === 'replace';
}

function encryptsAdopted({ target, adoption }: MirrorDefinition): boolean {
  return target.provider === 'aws-ssm' && adoption?.encrypt === true;
}

const visibleWorkloads: Readonly<Record<string, string>> = {
  'aws-lambda': 'function',
  'aws-ecs': 'task definition',
  'gcp-cloud-run': 'service',
  'gcp-functions': 'function',
};

/** Who can read secrets at the target, and the remedy. Null if the target protects them, or gets none. */
function exposureOf({ target, variables }: MirrorDefinition): string | null {
  if (variables === 'plain' || ('secretsFrom' in target && target.secretsFrom)) return null;
  if (target.provider === 'consul-kv')
    return 'Consul does not encrypt them. Protect them with its ACLs and TLS, or leave them out with --variables plain.';
  const workload = 'plainValues' in target && target.plainValues ? 'container group' : visibleWorkloads[target.provider];
  return workload === undefined ? null : `Anyone who can view a ${workload} can read them. To keep them out, use --secrets-from.`;
}

/** Reads only one page, so a larger selection counts as one with secrets. */
async function maySelectSecrets(
  invocation: Invocation,
  { environments }: Client,
  { prefix = '', selector = '' }: MirrorDefinition,
): Promise<boolean> {
  const found = await readForWarning(invocation, 'whether the mirror selects secrets', async (options) => {
    for await (const { items, nextPageToken } of environments.list({ ...options, prefix, selector, view: 'masked' }).pages())
      return nextPageToken !== '' || items.some(({ variables }) => variables.some(({ secret }) => secret));
    return false;
  });
  return found ?? true;
}
