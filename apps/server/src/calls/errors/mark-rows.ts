import type { Rows } from './refusal-row.ts';

/** The refusals that keep a secret from becoming readable. */
export const markRows: Pick<Rows, 'public-secret' | 'restore-unmarks'> = {
  'public-secret': {
    reason: 'SECRET_IN_PUBLIC_VARIABLE',
    problem: ({ environment, variable }) =>
      `${variable} of ${environment} would hold a secret, but build tools put a variable with such a name into the code that browsers get`,
    metadata: ({ environment, variable }) => ({ environment, variable }),
  },
  'restore-unmarks': {
    reason: 'RESTORE_UNMARKS_SECRET',
    problem: ({ environment, variable }) =>
      `${variable} of ${environment} has become a secret since that revision, and a whole rollback cannot keep its mark`,
    metadata: ({ environment, variable, revision }) => ({ environment, variable, revision }),
  },
};
