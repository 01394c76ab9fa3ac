import type { Rename } from '@env-cli/editing';
import type { Policy } from '@env-cli/wire/messages';

import { api } from '../api/clients.ts';
import { listNames } from '../api/environments.ts';
import { problemOf } from '../api/problem.ts';
import { queries } from '../api/queries.ts';
import { UnknownOutcome } from '../api/write.ts';
import { namespace, overlaps } from '../base/place.ts';
import { requireUnchanged } from '../checks/schema-dialog.tsx';

/** A schema with a rule for the variable of a rename. */
export interface RuledSchema {
  readonly policy: Policy;
  /** Whether further environments of its scope keep the old name. */
  readonly hasOthers: boolean;
}

/** `renamed` are the environments that get the new name. */
export function ruledSchemas(policies: readonly Policy[], from: string, renamed: readonly string[]): Promise<RuledSchema[]> {
  const ruled = policies.filter(({ kind }) => kind.value?.variables.some(({ name }) => name === from));
  return Promise.all(
    Array.from(new Map(ruled.map((policy) => [policy.name, policy])).values(), async (policy) => {
      const { environments, nextPageToken } = await listNames({ prefix: policy.scope, variable: from });
      const isOther = ({ name }: { readonly name: string }): boolean => overlaps(policy.scope, name) && !renamed.includes(name);
      return { policy, hasOthers: nextPageToken !== '' || environments.some(isOther) };
    }),
  );
}

/** A rule that the new name already has stays, but becomes required if the old one is. While the old name is in use, it keeps its rule, but is no longer required. */
function withNewName(policy: Policy, { from, to }: Rename, keepsOld: boolean): Policy {
  const schema = policy.kind.value!;
  const hasNew = schema.variables.some(({ name }) => name === to);
  const isRequired = schema.variables.some(({ name, required }) => [from, to].includes(name) && required);
  const variables = schema.variables.flatMap((rule) => {
    if (rule.name !== from) return rule.name === to ? { ...rule, required: isRequired } : rule;
    return [...(hasNew ? [] : [{ ...rule, name: to }]), ...(keepsOld ? [{ ...rule, required: false }] : [])];
  });
  return { ...policy, kind: { case: 'schema', value: { ...schema, variables } } };
}

/** No command changes a schema and an environment together. So the rules change first, and return if the write is refused. */
export async function writeWithRules(
  schemas: readonly RuledSchema[],
  rename: Rename,
  isRequest: boolean,
  write: () => Promise<unknown>,
): Promise<void> {
  const changed: Policy[] = [];
  try {
    for (const { policy, hasOthers } of schemas) {
      await requireUnchanged(policy.name, policy);
      // A call without a response can have changed the schema.
      changed.push(policy);
      await api.policies.put({ namespace, policy: withNewName(policy, rename, hasOthers || isRequest) });
    }
    await write();
  } catch (cause) {
    const isRestored =
      !(cause instanceof UnknownOutcome) &&
      (await Promise.allSettled(changed.map((policy) => api.policies.put({ namespace, policy })))).every(
        ({ status }) => status === 'fulfilled',
      );
    if (isRestored || changed.length === 0) throw cause;
    const names = changed.map(({ name }) => name).join(', ');
    throw new Error(`${problemOf(cause).message} The schema ${names} can have the new name already. See Checks.`, { cause });
  } finally {
    void queries.invalidateQueries({ queryKey: ['links'] });
  }
}
