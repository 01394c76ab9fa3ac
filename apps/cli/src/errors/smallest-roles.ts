import type { Role, Verb } from '@env-cli/client';

/** The role with the fewest rights that contains a right. */
export const smallestRoles = {
  list: 'viewer',
  read: 'viewer',
  reveal: 'consumer',
  write: 'editor',
  delete: 'editor',
  mirror: 'maintainer',
  grant: 'maintainer',
  inspect: 'auditor',
  operate: 'operator',
  backup: 'backup',
  audit: 'auditor',
  administer: 'admin',
} as const satisfies Readonly<Record<Verb, Role>>;
