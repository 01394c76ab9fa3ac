import { type Environment, generateSecret, type Operation, type Updates } from '@env-cli/client';
import type { DeclarationWrite, WrittenValue } from '@env-cli/delivering';

/** The operations of a plan. Each call generates other values. */
export function operationsOf(environment: string, plan: DeclarationWrite, before: Environment | null): readonly Operation[] {
  const { unset, labels, removedLabels, description } = plan;
  const { parents, give, revoke } = plan.links;
  const variables = Object.fromEntries([...plan.set].map(([name, value]) => [name, updateOf(value)]));
  const operations: Operation[] = before === null ? [{ kind: 'create', environment }] : [];
  if (unset.length > 0) operations.push({ kind: 'unset', environment, names: unset });
  if (parents !== null) operations.push({ kind: 'set-parents', environment, parents });
  if (plan.set.size > 0) operations.push({ kind: 'set', environment, variables });
  if (give.length + revoke.length > 0) operations.push({ kind: 'link-grants', environment, give, revoke });
  if (Object.keys(labels).length + removedLabels.length > 0)
    operations.push({ kind: 'label', environment, set: labels, remove: removedLabels });
  if (description !== null) operations.push({ kind: 'describe', environment, description });
  return operations;
}

function updateOf({ expireMs, isDeclared, ...value }: WrittenValue): Updates[string] {
  const expiry = expireMs === undefined ? {} : { expireTime: expireMs === 0 ? null : new Date(expireMs) };
  if ('generate' in value) return { ...generateSecret(value.generate), ...expiry };
  // Without a declaration, the member refuses a template that takes a secret into browsers.
  return 'template' in value && isDeclared ? { ...value, secret: false, ...expiry } : { ...value, ...expiry };
}
