/** What the status of a mirror says about the objects that it keeps after a restore. */
import { type KeptCause, shellWord } from '@env-cli/support';

interface Delivery {
  readonly environment: string;
  readonly kept?: KeptCause | undefined;
  readonly variables: readonly { readonly name: string; readonly error: string; readonly kept?: KeptCause | undefined }[];
}

/** An environment whose target has changes that a restore has lost. */
export interface LostChanges {
  readonly environment: string;
  /** Whether an import would bring values back. */
  readonly isNewer: boolean;
  /** The variables that the target lacks, and the restored cluster has. */
  readonly removed: readonly string[];
  /** Whether these are all variables of the environment. Absent if that is unknown. */
  readonly isDeleted?: boolean;
  /** Inherited variables and templates, with the advice of the member. */
  readonly derived: Delivery['variables'];
  /** The variables whose values can be newer at a target that does not return them. Null if the mirror keeps no such value. */
  readonly hidden: readonly string[] | null;
}

/** Null if the mirror keeps nothing because of a restore. */
export function lostChangesIn({ environment, kept, variables }: Delivery): LostChanges | null {
  const having = (cause: KeptCause) => variables.filter((each) => each.kept === cause);
  const isNewer = kept === 'newer' || having('newer').length > 0;
  const [removed, derived] = [having('removed').map(({ name }) => name), having('derived')];
  const hidden = kept === 'hidden' || having('hidden').length > 0 ? having('hidden').map(({ name }) => name) : null;
  return isNewer || hidden || removed.length + derived.length > 0 ? { environment, isNewer, removed, derived, hidden } : null;
}

/** A mirror of one namespace. `choice` is `secret` or `plain` if it delivers only these. */
export interface RestoredMirror {
  readonly name: string;
  readonly choice?: string | undefined;
  readonly lostChanges?: readonly LostChanges[];
}

export interface RemovalAdvice {
  readonly environment: string;
  readonly message: string;
  /** The safest command that ends the difference. */
  readonly next: string;
}

/** What to do about the values that no import can bring back. */
export function hiddenAdviceOf({ name, lostChanges = [] }: RestoredMirror, namespaceFlag: string): Omit<RemovalAdvice, 'next'>[] {
  return lostChanges.flatMap(({ environment, hidden, isNewer }) => {
    if (hidden === null) return [];
    const push = `env-cli cloud sync push ${shellWord(environment)} --mirrors ${shellWord(name)} --overwrite${namespaceFlag}`;
    const message =
      `The target of ${name} can have newer values of ${hidden.join(', ') || 'variables'} in ${environment} than the restored backup, and does not return them. ` +
      `Set each variable again, or discard these values with \`${push}\`.${isNewer ? ' That also discards the other newer values.' : ''}`;
    return { environment, message };
  });
}

/** What to do about the variables that targets lack. It needs all mirrors, because one of them can explain what another one lacks. */
export function removalAdviceOf(mirrors: readonly RestoredMirror[], namespaceFlag: string): RemovalAdvice[] {
  const byEnvironment = new Map<string, (LostChanges & RestoredMirror)[]>();
  for (const mirror of mirrors)
    for (const changes of mirror.lostChanges ?? [])
      byEnvironment.set(changes.environment, [...(byEnvironment.get(changes.environment) ?? []), { ...mirror, ...changes }]);
  return [...byEnvironment].flatMap(([environment, all]) => {
    const command = (verb: string, names: readonly string[], flags = ''): string =>
      `env-cli ${verb} ${[environment, ...names].map(shellWord).join(' ')}${flags}${namespaceFlag}`;
    const sync = (strategy: string, some: readonly RestoredMirror[]): string =>
      command(`cloud sync ${strategy}`, [], ` --mirrors ${some.map(({ name }) => shellWord(name)).join(',')} --overwrite`);
    const newer = all.filter(({ isNewer }) => isNewer);
    const advice = (names: readonly string[], cause: string, step: string, next: string): RemovalAdvice[] => {
      const lacking = all.filter(({ removed }) => names.some((name) => removed.includes(name)));
      if (lacking.length === 0) return [];
      const found = `After the backup, ${names.join(', ')} of ${environment} left the target of ${lacking.map(({ name }) => name).join(', ')}.`;
      // A removal in the cluster would also discard a newer value of the variable.
      if (newer.length > 0)
        return [
          {
            environment,
            message: `${found} Before you decide, bring the newer values back.`,
            next: `${sync('pull', newer)} --yes`,
          },
        ];
      const loss = lacking.some(({ hidden }) => hidden) ? ', which also discards the hidden values there' : '';
      return [
        {
          environment,
          message: `${found} ${cause}To write it there again, run \`${sync('push', lacking)}\`${loss}. ${step}`,
          next,
        },
      ];
    };
    const removedAt = (choice: string): string[] => [
      ...new Set(all.filter((each) => (each.choice ?? 'all') === choice).flatMap(({ removed }) => removed)),
    ];
    const certain = removedAt('all');
    const [secrets, plain] = [removedAt('secret'), removedAt('plain')].map((names) =>
      names.filter((name) => !certain.includes(name)),
    ) as [string[], string[]];
    const repeat = 'Otherwise remove it from the cluster too.';
    const isDeleted = all.some((each) => each.isDeleted && (each.choice ?? 'all') === 'all');
    return [
      ...advice(certain, '', repeat, isDeleted ? command('delete', []) : command('unset', certain)),
      ...advice(
        secrets,
        `If it had become a plain value, run \`${command('mark', secrets, ' --no-secret')}\`. `,
        repeat,
        command('unset', secrets),
      ),
      ...advice(
        plain,
        `If it was removed, run \`${command('unset', plain)}\`. `,
        'If it had become a secret instead, mark it as one.',
        command('mark', plain, ' --secret'),
      ),
    ];
  });
}
