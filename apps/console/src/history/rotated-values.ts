import { type PastChange, planRotatedValues, rotatedAfter, type RotatedVariable } from '@env-cli/editing';

import { api } from '../api/clients.ts';
import { definedVariableOf, operationOf } from '../api/definitions.ts';
import { read } from '../api/read.ts';
import { readAllRevealed } from '../api/revealed.ts';
import type { ActionInit } from '../api/write.ts';
import { namespace } from '../base/place.ts';

interface Place {
  readonly name: string;
  readonly home: string;
}

const pageSize = 200;

async function* changesOf({ name, home }: Place): AsyncIterable<PastChange> {
  let pageToken = '';
  do {
    const request = { namespace, name, pageSize, pageToken };
    const page = await read((options, call) => api.environments.history({ ...request, options }, call), home);
    yield* page.changes;
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
}

/** The variables that a rollback to `revision` must not restore. */
export const readRotated = (place: Place, revision: bigint): Promise<RotatedVariable[]> =>
  rotatedAfter(changesOf(place), Number(revision));

/** The actions of a rollback that keeps these variables. They contain revealed secrets, and must enter no cache. */
export async function rollbackActions(
  { name, home }: Place,
  revision: bigint,
  rotated: readonly RotatedVariable[],
): Promise<ActionInit[]> {
  const kept = await planRotatedValues(name, rotated, async (names, at) =>
    (await readAllRevealed(name, names, { home, revision: BigInt(at) })).map(definedVariableOf),
  );
  return [{ case: 'restore', value: { revision } }, ...kept.map((operation) => operationOf(operation).action!)];
}
