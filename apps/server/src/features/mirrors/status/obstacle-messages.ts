import type { MirrorDefinition } from '@env-cli/mirroring';
import { shellWord } from '@env-cli/support';

type Named = Pick<MirrorDefinition, 'name' | 'regions'>;

/** The cause of each obstacle that has no stored error, as a clause, and the next step, as a sentence without its end. */
export const obstacleMessages = {
  abandoned: {
    cause: 'the target keeps old values, because the region of the mirror is no longer the home',
    next: ({ name, regions }: Named): string =>
      regions === 'follow-home'
        ? 'Create the same mirror at the home, or delete this one'
        : `If that region has a copy, run \`env-cli mirror update ${shellWord(name)} --copies\` there. If the objects are not in use, run \`env-cli mirror forget ${shellWord(name)}\` there`,
  },
  fenced: {
    cause: 'a restored cluster or a later home wrote to the target',
    next: ({ name, regions }: Named): string =>
      regions === 'follow-home'
        ? 'Check `env-cli region status`'
        : `If this cluster is the one in use, stop the restored one and run \`env-cli mirror take-back ${shellWord(name)}\``,
  },
  frozen: {
    cause: 'the environment is frozen, so the target lacks changes of its sources',
    next: (): string => 'To see the cause, run `env-cli check`',
  },
} as const;

export function obstacleMessage(obstacle: keyof typeof obstacleMessages, mirror: Named): string {
  const { cause, next } = obstacleMessages[obstacle];
  return `${cause}. ${next(mirror)}`;
}
