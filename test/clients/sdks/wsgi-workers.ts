import { eventually } from '@env-cli/support/testing';

import { HttpUser } from '../../api/http/requests.ts';

export const changeMsMax = 30_000;

/** Resolves with the process ids of the workers, when two have responded with the level. */
export async function workersWith(address: string, level: string): Promise<number[]> {
  const workers = new Set<number>();
  const ask = async (): Promise<boolean> => {
    const replies = await Promise.all([1, 2, 3, 4].map(() => new HttpUser(`http://${address}`).send('/')));
    for (const { text, headers } of replies) if (text === level) workers.add(Number(headers['worker']));
    return workers.size >= 2;
  };
  await eventually(`both workers serve the level ${level}`, ask, changeMsMax);
  return [...workers];
}
