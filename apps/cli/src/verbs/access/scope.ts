import type { Grant, GrantKey, Role } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { namesOfScope } from '../../arguments/filled-argument.ts';
import { usageError } from '../../errors/cli-error.ts';
import type { Invocation } from '../../invocation.ts';
import { cell, type Column } from '../../output/table.ts';
import { formatTime, oneLine } from '../../output/text.ts';
import { isClusterRole } from './roles.ts';

export interface ScopeFlags {
  readonly allNamespaces?: true;
}

/** The environments that a grant or a question covers. */
export type Scope = Pick<GrantKey, 'namespace' | 'environments'>;

const everyNamespace = '*';

/** Returns the scope that the command line names. `what`: the role or the right. `isForCluster`: whether no scope can limit it. */
export function scopeOf(
  { settings }: Invocation,
  environments: string | undefined,
  { allNamespaces = false }: { readonly allNamespaces?: boolean },
  { what, isForCluster }: { readonly what: string; readonly isForCluster: boolean },
): Scope {
  const hasNamespaceFlag = settings.origins.namespace.kind === 'flag';
  if (allNamespaces && hasNamespaceFlag) throw usageError('--all-namespaces cannot be used with --namespace');
  if (!isForCluster)
    return { namespace: allNamespaces ? everyNamespace : settings.namespace, environments: namesOfScope(environments ?? '') };
  if (environments !== undefined || hasNamespaceFlag)
    throw usageError(`${what} applies to the whole cluster. Omit the environments and --namespace`);
  return { namespace: everyNamespace, environments: '' };
}

/** `payments/ in namespace prod`, or `the whole cluster`. */
export function formatScope({ role, namespace, environments }: Scope & { readonly role: Role }): string {
  if (isClusterRole(role)) return 'the whole cluster';
  const where = namespace === everyNamespace ? 'all namespaces' : `namespace ${oneLine(namespace)}`;
  return `${environments === '' ? 'all environments' : oneLine(environments)} in ${where}`;
}

/** `editor for payments/ in namespace prod until 2027-01-31 00:00:00Z`. */
export function formatGrant(grant: GrantKey & { readonly expireTime?: Date | null }): string {
  const { expireTime = null } = grant;
  return `${grant.role} for ${formatScope(grant)}${expireTime === null ? '' : ` until ${formatTime(expireTime)}`}`;
}

/** The columns for {@link grantCells}. */
export const grantColumns: readonly Column[] = [
  { title: 'ROLE' },
  { title: 'NAMESPACE' },
  { title: 'ENVIRONMENTS', wraps: true },
  { title: 'TARGETS', optional: true, wraps: true },
  { title: 'UNTIL', optional: true },
];

export function grantCells({ role, namespace, environments, targets, expireTime }: Grant): string[] {
  return [role, cell(namespace), environments === '' ? '*' : cell(environments), cell(targets.join(' ')), formatTime(expireTime)];
}

/** The arguments and options that name the scope of a grant on the command line. */
export function scopeArguments({ role, namespace, environments }: GrantKey): string {
  if (isClusterRole(role)) return '';
  const where = namespace === everyNamespace ? ' --all-namespaces' : namespace === 'default' ? '' : ` -n ${shellWord(namespace)}`;
  return ` ${shellWord(environments || '/')}${where}`;
}
