import { list } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';
import { coveredNamesOf, isSameSelection, type MirrorDefinition, type MirrorRow } from '@env-cli/mirroring';
import { optionOf } from '@env-cli/provider-common';
import { shellWord } from '@env-cli/support';
import { workloadSecretsOf } from '../targets/plain-values.ts';

interface DefinitionWarning {
  readonly code: string;
  readonly message: string;
  readonly command?: string;
  readonly needsConfirmation?: boolean;
}

/** Limits the search for a secret. A larger selection counts as one with secrets. */
const searchLimits = { rowsMax: 1_000, scanMax: 5_000, bytesMax: 4 * 1024 * 1024 };

/** What a definition destroys or shows at the target. `selectsSecrets` is called only if the result depends on it. */
export function* definitionWarnings(
  wanted: MirrorDefinition,
  current: Pick<MirrorRow, 'definition' | 'pendingCount' | 'failedCount'> | null,
  selectsSecrets: () => boolean,
): Iterable<DefinitionWarning> {
  const { name } = wanted;
  // Another selection can bring a known effect to further environments.
  const sameSelection = current && isSameSelection(current.definition, wanted) ? current.definition : null;
  const exposure = exposureOf(wanted, current?.definition);
  if (exposure !== null && !(sameSelection && exposureOf(sameSelection, sameSelection)) && selectsSecrets())
    yield {
      code: 'MIRROR_SHOWS_SECRETS',
      message: `The mirror ${name} writes secrets as ordinary values. ${exposure}`,
      needsConfirmation: true,
    };
  if (replacesVariables(wanted) && !(sameSelection && replacesVariables(sameSelection)))
    yield {
      code: 'MIRROR_REPLACES_VARIABLES',
      message:
        `The mirror ${name} replaces variables that ${replacesInList(wanted) ? 'its target' : 'a workload'} already has. ` +
        'No rollback or withdrawal restores their old values. To keep them, use --existing-variables refuse.',
      // A hidden secret can be the only copy.
      ...(replacesInList(wanted) && { needsConfirmation: true }),
    };
  if (wanted.provider === 'aws-ssm' && wanted.adoption?.encrypt && !current?.definition.adoption?.encrypt)
    yield {
      code: 'MIRROR_ENCRYPTS_ADOPTED',
      message:
        `When the mirror ${name} encrypts an adopted parameter, programs get ciphertext unless they ask for decryption. ` +
        'Earlier versions of the parameter stay readable as plain text, so change its value too.',
    };
  if (downgrades(wanted)) {
    const command = `env-cli mirror update ${shellWord(name)} --no-downgrade-tier`;
    const message =
      `The mirror ${name} deletes each advanced parameter that fits the standard tier, and creates it again. ` +
      'Programs cannot read it for 30 s or more. Its old versions, labels and resource shares are lost. ' +
      `Later writes start no such change. To stop it, or before you repeat it, run '${command}'.`;
    yield { code: 'MIRROR_DOWNGRADES_TIER', message, command, needsConfirmation: !(sameSelection && downgrades(sameSelection)) };
  } else if (current && downgrades(current.definition) && current.pendingCount + current.failedCount > 0) {
    const command = `env-cli mirror wait ${shellWord(name)}`;
    const message =
      'Parameters that were deleted for the change of their tier can still be missing. ' +
      `Do not pause or delete the mirror until '${command}' succeeds, or they stay missing.`;
    yield { code: 'MIRROR_DOWNGRADE_UNFINISHED', message, command };
  }
}

/** A caller that can define the mirror has the right `reveal` for all these environments. */
export function maySelectSecrets(tables: ReadTables, { namespace, definition }: MirrorRow): boolean {
  const [ranges, labels] = [[coveredNamesOf(definition)], definition.labels];
  const page = list(tables, { namespace, ranges, labels, after: null, revision: null, ...searchLimits });
  if (page.kind === 'refused' || page.next !== null) return true;
  for (const environment of page.environments)
    for (const cursor = environment.variables(); cursor.next();) if (cursor.secret) return true;
  return false;
}

const downgrades = (definition: MirrorDefinition): boolean => optionOf(definition)('downgrade') === 'on';
const replacesInList = (definition: MirrorDefinition): boolean => optionOf(definition)('existing_variables') === 'replace';
const replacesVariables = (definition: MirrorDefinition): boolean =>
  optionOf(definition)('existing') === 'replace' || replacesInList(definition);

/** Who can read secrets at the target, and the remedy. Null if the target protects them, or gets none. */
function exposureOf(definition: MirrorDefinition, current: MirrorDefinition | undefined): string | null {
  if (definition.provider === 'consul-kv' && definition.variables !== 'plain')
    return 'Consul does not encrypt them. Protect them with its ACLs and TLS, or leave them out with --variables plain.';
  // A change that turns on plain values has asked for them. A mirror of an earlier version has them without that.
  const isUnasked =
    workloadSecretsOf(definition) === 'plain' && current !== undefined && optionOf(current)('plain_values') === '';
  return isUnasked ? 'Anyone who can view a workload can read them. To keep them out, use --secrets-from.' : null;
}
