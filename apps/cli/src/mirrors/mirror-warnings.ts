import type { Mirror, MirrorDefinition, MirrorPreview } from '@env-cli/client';

/** The definition that a mirror gets, and the one that it has. `current` is null for a new mirror. */
export interface Redefinition {
  readonly definition: MirrorDefinition;
  readonly current: Mirror | null;
}

/** The lines for the warnings of the member. */
export function definitionWarnings({ warnings }: MirrorPreview): string[] {
  return warnings.map(({ message }) => `Warning: ${message}`);
}

/** Says what a pause stops, apart from the delivery of new changes. */
export function pauseWarnings({ target }: Mirror): string[] {
  return target.provider === 'azure-key-vault' && target.validityMs
    ? ['Warning: a paused mirror does not renew its secrets in Key Vault. Resume it before they expire.']
    : [];
}

/** Whether the change turns `--downgrade-tier` off while some parameters can exist only as copies. The members then allow a pause. */
export function interruptsDowngrade({ definition, current }: Redefinition): boolean {
  return current !== null && downgrades(current) && !downgrades(definition) && current.pendingCount + current.failedCount > 0;
}

export function replacesValues({ target }: MirrorDefinition): boolean {
  return target.provider === 'generic' && target.options['existing_variables'] === 'replace';
}

export function downgrades({ target }: MirrorDefinition): boolean {
  return target.provider === 'aws-ssm' && target.downgradeTier === true;
}
