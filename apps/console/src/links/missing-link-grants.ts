import { api } from '../api/clients.ts';
import { readEnvironments, type Shown } from '../api/environments.ts';
import type { RightCheck } from '../api/identity.ts';
import { FieldError, problemOf } from '../api/problem.ts';
import { type OperationInit, requestOf, type Write } from '../api/write.ts';

/** Each missing grant costs one preview. Beyond this number, the cluster refuses the write and names the next one. */
const previewsMax = 20;

export interface MissingLinkGrant {
  readonly source: Shown;
  /** The dependent. */
  readonly scope: string;
  /** Empty for all. */
  readonly variables: string[];
}

export const givingOf = ({ source, scope, variables }: MissingLinkGrant): OperationInit => ({
  environment: source.name,
  action: { case: 'linkGrants', value: { give: [{ scope, variables }] } },
});

/**
 * The narrowest link grants that a write lacks, also those of indirect sources. The cluster names one in each refused preview. Throws if
 * a field is wrong, or if the user cannot give a grant.
 */
export async function missingLinkGrants(
  { operations, home }: Pick<Write, 'operations' | 'home'>,
  missing: RightCheck,
): Promise<MissingLinkGrant[]> {
  const found = new Map<string, MissingLinkGrant>();
  for (let count = 0; count < previewsMax; count++) {
    const all = [...[...found.values()].map(givingOf), ...operations];
    const write = requestOf({ operations: all, home, conditions: [], reason: '' });
    const error: unknown = await api.environments.preview({ write }).then(
      () => null,
      (refusal: unknown) => refusal,
    );
    if (error === null) break;
    const { reason, field, metadata } = problemOf(error);
    if (field !== undefined) throw error;
    const { environment: scope, source: name, source_variable: variable, dependent } = metadata;
    if (reason !== 'LINK_NOT_GRANTED' || name === undefined || scope === undefined || dependent === 'true') break;
    const [source] = missing('read', name) === null ? await readEnvironments([name]) : [];
    if (source?.modifyRevision === 0n) throw new FieldError('parents', `${name} does not exist.`);
    if (source === undefined || (missing('grant', name) ?? missing('reveal', name)) !== null) {
      const lack = `${source ? '' : 'does not exist, or '}has no link grant for ${scope}`;
      throw new FieldError('parents', `${name} ${lack}. Ask a maintainer of ${name} to add one in its tab Links.`);
    }
    // A link grant replaces the one with the same scope.
    const earlier = found.get(`${name} ${scope}`) ?? source.grants.find((grant) => grant.scope === scope);
    const variables = variable === undefined ? [] : [...(earlier?.variables ?? []), variable];
    found.set(`${name} ${scope}`, { source, scope, variables });
  }
  return [...found.values()];
}
