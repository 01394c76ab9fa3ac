// Not imported from the client, which is loaded only when a verb runs.

/** The roles, from the fewest rights to the most. */
export const roles = [
  'viewer',
  'consumer',
  'editor',
  'developer',
  'maintainer',
  'operator',
  'backup',
  'auditor',
  'admin',
] as const;

const clusterRoles: readonly string[] = ['operator', 'backup', 'auditor', 'admin'] satisfies (typeof roles)[number][];

/** Whether the role applies to the whole cluster, so that its grants have no scope. */
export function isClusterRole(role: string): boolean {
  return clusterRoles.includes(role);
}

const clusterRights = ['inspect', 'operate', 'backup', 'audit', 'administer'] as const;

/** The rights. The last ones apply to the whole cluster. */
export const rights = ['list', 'read', 'reveal', 'write', 'delete', 'mirror', 'grant', ...clusterRights] as const;

/** Whether the right applies to the whole cluster. */
export function isClusterRight(right: string): boolean {
  return (clusterRights as readonly string[]).includes(right);
}
