import type { Client } from '@env-cli/client';

import { notesOfFailedCheck } from '../../output/warnings.ts';
import { summarizeNames } from '../../output/name-list.ts';

/** Maximum number of environments whose instances are listed, with a request for each. */
const environmentsMax = 20;

/** A member waits 3 s for the lists of its peers. */
const timeoutMs = 5_000;

/** Names the programs that follow these environments, and so lose an old name at once. */
export async function notesOfRunningPrograms(
  client: Client,
  environments: readonly string[],
  { from, to }: { readonly from: string; readonly to: string },
): Promise<string[]> {
  const lists = await Promise.allSettled(
    environments.slice(0, environmentsMax).map((name) => client.instances.list(name, { timeoutMs })),
  );
  const failures = lists.flatMap((list) =>
    list.status === 'rejected' ? notesOfFailedCheck(`which running programs read ${from}`, list.reason) : [],
  );
  const notes = failures.slice(0, 1);
  const programs = lists
    .flatMap((list) => (list.status === 'fulfilled' ? list.value.instances : []))
    .filter(({ subscribed }) => subscribed)
    .map(({ principal, host }) => (host === '' ? principal : `${principal} at ${host}`));
  if (programs.length === 0) return notes;
  return [
    ...notes,
    `Warning: these running programs lose ${from} with this change: ${summarizeNames([...new Set(programs)])}. Make them read ${to}.`,
  ];
}
