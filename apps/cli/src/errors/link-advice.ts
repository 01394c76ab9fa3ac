import type { EnvCliError } from '@env-cli/client';

import { proposedCommand } from '../output/proposed-commands.ts';

/** The sentences that follow a refusal because of links or schemas. Empty for other errors. */
export function linkAdvice({ reason, details }: EnvCliError, namespace = 'default'): readonly string[] {
  const { environment, source, source_variable: variable, dependent } = details.metadata;
  const advice: string[] = [];
  if (reason === 'LINK_NOT_GRANTED' && source && environment) {
    const command = proposedCommand(namespace, 'link', 'grant', source, environment, ...(variable ? ['--only', variable] : []));
    advice.push(`A maintainer of ${source} can run ${command}`);
  }
  if (reason === 'TOO_MANY_DEPENDENTS') advice.push('To wait for all dependents, replace --atomic by --wait resolved');
  else if (dependent === 'true') advice.push(`To write anyway and freeze ${environment ?? 'the dependent'}, add --freeze`);
  return advice;
}
