import type { WriteAnswer } from '@env-cli/client';

import type { Invocation } from '../invocation.ts';
import { listNames } from '../output/name-list.ts';
import { proposedCommand } from '../output/proposed-commands.ts';
import { oneLine } from '../output/text.ts';

/** One sentence for each environment in which a guess has marked variables, with the command that corrects it. */
export function formatMarked({ settings }: Invocation, marked: WriteAnswer['marked'] = []): string[] {
  return [...new Set(marked.map(({ environment }) => environment))].map((environment) => {
    const names = marked.flatMap((each) => (each.environment === environment ? each.name : []));
    const [subject, condition, name] = names.length === 1 ? ['a secret', 'it is', names[0]!] : ['secrets', 'one is', 'NAME'];
    const command = proposedCommand(settings.namespace, 'mark', environment, name, '--no-secret');
    return oneLine(`Marked as ${subject} in ${environment}: ${listNames(names)}. If ${condition} no secret, run ${command}.`);
  });
}
