import { type Client, EnvCliError, type Grant, type LinkGrant, type ServiceToken } from '@env-cli/client';
import { oneLine, shellWord } from '@env-cli/support';

import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { principalOf } from './made-tokens.ts';

/** A link grant to review. No verb revokes it with its author, because that would freeze the dependents. */
export interface MadeLinkGrant extends LinkGrant {
  readonly namespace: string;
  readonly source: string;
  /** Null if the history no longer shows the author. */
  readonly givenBy: string | null;
}

interface Removed {
  readonly subject: string;
  readonly revoked: readonly Grant[];
  readonly deletedTokens: readonly ServiceToken[];
}

const pageSize = 1_000;

/**
 * Finds the link grants of a subject and of the identities that lose rights with it. It lists all environments, so call it after the
 * revocation. It reports a failure and does not throw it.
 */
export async function linkGrantsMadeBy(
  { io }: Invocation,
  client: Client,
  removed: Removed,
): Promise<{ readonly linkGrants?: readonly MadeLinkGrant[] }> {
  const authors = [removed.subject, ...removed.revoked.map(({ subject }) => subject), ...removed.deletedTokens.map(principalOf)];
  const linkGrants: MadeLinkGrant[] = [];
  try {
    for await (const grant of controlledLinkGrants(client)) {
      const { givenBy } = grant;
      if (givenBy === null || authors.some((author) => givenBy === author || givenBy.startsWith(`${author} via `)))
        linkGrants.push(grant);
    }
  } catch (error) {
    if (!(error instanceof EnvCliError)) throw error;
    await printMessage(io, `The list of link grants is incomplete: ${oneLine(error.message)}`);
  }
  return linkGrants.length === 0 ? {} : { linkGrants };
}

/** Asks only where the user can change link grants, because members record each denial. */
async function* controlledLinkGrants(client: Client): AsyncGenerator<MadeLinkGrant> {
  const { mode, grants } = await client.access.whoAmI();
  for await (const namespace of client.environments.namespaces()) {
    const own = grants.filter(
      (grant) => ['maintainer', 'admin'].includes(grant.role) && ['*', namespace].includes(grant.namespace),
    );
    const scopes = mode === 'off' ? [''] : own.map(({ environments }) => environments);
    if (scopes.length === 0) continue;
    for await (const { name, links } of client.environments.list({ namespace, namesOnly: true, pageSize })) {
      const contains = (scope: string): boolean =>
        scope === '' || (scope.endsWith('/') ? name.startsWith(scope) : name === scope);
      if (links?.grants.length && scopes.some(contains)) yield* withAuthors(client, { namespace, source: name }, links.grants);
    }
  }
}

/** The author of a link grant made the last change of it. */
async function* withAuthors(
  { environments }: Client,
  place: Pick<MadeLinkGrant, 'namespace' | 'source'>,
  grants: readonly LinkGrant[],
): AsyncGenerator<MadeLinkGrant> {
  const open = new Set(grants);
  for await (const { principal, linksBefore } of environments.history(place.source, { namespace: place.namespace, pageSize })) {
    for (const grant of open) {
      if (linksBefore?.grants.some((before) => JSON.stringify(before) === JSON.stringify(grant))) continue;
      open.delete(grant);
      yield { ...place, ...grant, givenBy: principal };
    }
    if (open.size === 0) return;
  }
  for (const grant of open) yield { ...place, ...grant, givenBy: null };
}

export async function printLinkGrants({ io }: Invocation, grants: readonly MadeLinkGrant[] = []): Promise<void> {
  for (const { namespace, source, scope, givenBy } of grants) {
    const command = `env-cli link revoke ${shellWord(source)} ${shellWord(scope || '/')} -n ${shellWord(namespace)}`;
    const grant = `The link grant of ${source} for ${scope || 'all environments'} stays`;
    const author = givenBy === null ? 'The history no longer shows its author' : `It was given by ${givenBy}`;
    await printMessage(io, oneLine(`${grant}. ${author}. To revoke it and freeze its dependents, run '${command}'.`));
  }
}
