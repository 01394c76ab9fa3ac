import type { Client, Environment, LinkGrant } from '@env-cli/client';

import { proposedCommand } from '../../errors/link-advice.ts';
import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { formatLinkScope } from '../../output/link-text.ts';
import { hintReader } from './hint-reader.ts';

/** Names the further link grants that a scope needs for granted templates and inherited variables. */
export async function warnOfUngrantedParts(
  { io, settings }: Invocation,
  client: Client,
  source: string,
  { scope, variables: granted }: Required<LinkGrant>,
): Promise<void> {
  if (granted.length === 0) return;
  const read = hintReader(client);
  const variables = (await read(source))?.variables ?? [];
  for (const { name, template, origin: ancestor } of variables) {
    if (!granted.includes(name) || (template ?? ancestor) === undefined) continue;
    const { parts } = await client.links.explain(source, name).catch(() => ({ parts: [] }));
    const lacking = new Map<string, Set<string>>();
    for (const { variable, origin } of parts) {
      const isInherited = variables.some((each) => each.name === variable && each.origin === origin);
      for (const owner of isInherited ? [source, origin] : [origin])
        if (owner !== scope && !grants(await read(owner), scope, variable))
          lacking.set(owner, (lacking.get(owner) ?? new Set<string>()).add(variable));
    }
    if (lacking.size === 0) continue;
    const commands = [...lacking].map(([owner, names]) =>
      proposedCommand(settings.namespace, 'link', 'grant', owner, formatLinkScope(scope), '--only', [...names].join()),
    );
    const need = template ? 'is a template, and each of its parts needs' : 'is inherited, and its origin needs';
    await printMessage(io, `Warning: ${name} ${need} a link grant too. Run ${commands.join(' and ')}.`);
  }
}

function grants(owner: Environment | null, dependents: string, variable: string): boolean {
  return (owner?.links?.grants ?? []).some(
    ({ scope, variables }) =>
      (scope === '' || scope === dependents || (scope.endsWith('/') && dependents.startsWith(scope))) &&
      (variables.length === 0 || variables.includes(variable)),
  );
}
