import type { EnvCliError, Mirror, MirrorDefinition, MirrorPreview } from '@env-cli/client';

/** The definition that a mirror gets, and the one that it has. `current` is null for a new mirror. */
export interface Redefinition {
  readonly definition: MirrorDefinition;
  readonly current: Mirror | null;
}

/** The lines for the warnings of the member. */
export function definitionWarnings({ mirror, warnings }: MirrorPreview): string[] {
  return (
    warnings?.map(({ message }) => `Warning: ${message}`) ?? [
      `The check of the mirror ${mirror.name} is incomplete: a member before 0.7.0 does not report what it shows or destroys at its target.`,
    ]
  );
}

/** Says what a pause stops, apart from the delivery of new changes. */
export function pauseWarnings({ target }: Mirror): string[] {
  return target.provider === 'azure-key-vault' && target.validityMs
    ? ['Warning: a paused mirror does not renew its secrets in Key Vault. Resume it before they expire.']
    : [];
}

/** Whether an environment can leave the selection, so that the mirror withdraws its objects. */
export function withdrawsObjects({
  definition: { scope, prefix = '', selector = '', withdrawal },
  current,
}: Redefinition): boolean {
  if (current === null || withdrawal === 'leave') return false;
  const keepsNames = !scope
    ? current.prefix.startsWith(prefix)
    : scope === '/' || scope === current.scope || (scope.endsWith('/') && current.prefix.startsWith(scope));
  return !keepsNames || (selector !== '' && selector !== current.selector);
}

/** `forecastError` shows whether the leader runs an earlier version. */
export function earlierLeaderWarnings(change: Redefinition, forecastError: EnvCliError | null): string[] {
  if (forecastError?.code !== 'UNIMPLEMENTED' || !withdrawsObjects(change)) return [];
  return [
    `Warning: if the mirror ${change.definition.name} no longer selects an environment, a leader before 0.6.0 also deletes its adopted objects. ` +
      'They stay only if all members were upgraded before this change.',
  ];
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
