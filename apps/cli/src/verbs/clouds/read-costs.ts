import { type CloudCostsAnswer, EnvCliError, type Reason, reasonTable } from '@env-cli/client';

import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { hasTarget } from '../../mirrors/target-options.ts';
import { emptyPlaceText, type PlaceFlags, placeOf, withStoreClient } from './place.ts';

/** The costs, and the fields that the data of `cloud cost` and `cloud advise` have in common. */
export interface ReadCosts extends CloudCostsAnswer {
  readonly data: {
    readonly pricesOf: string;
    readonly currency: 'USD';
    /** The mirrors whose stores could not be listed. Absent if there are none. */
    readonly failed?: readonly { readonly mirror: string; readonly error: string }[];
  };
}

/** Reads the costs of a place, or of all mirrors, and prints them. Then the first failure of a store ends the command. */
export async function withCosts(
  invocation: Invocation,
  flags: PlaceFlags,
  print: (costs: ReadCosts) => Promise<void>,
): Promise<void> {
  const place = flags.mirror !== undefined || hasTarget(flags) ? { place: await placeOf(invocation, flags) } : {};
  const begunMs = performance.now();
  const { answer, cloudsImitated } = await withStoreClient(invocation, async (client) => ({
    answer: await client.clouds.costs({ ...place, refresh: true }),
    cloudsImitated: (await client.cluster.defaults()).cloudsImitated,
  }));
  const elapsedMs = Math.ceil(performance.now() - begunMs) + 1;
  const failed = answer.stores.flatMap(({ mirror, error }) => (error === null ? [] : { mirror, error: error.message }));
  await print({
    ...answer,
    data: { pricesOf: answer.pricesDate, currency: 'USD', ...(failed.length > 0 && { failed }) },
  });
  const late = answer.stores.filter(
    ({ error, ageMs, lines, usd }) => error === null && (lines.length > 0 || usd === null) && (ageMs ?? Infinity) > elapsedMs,
  );
  const say = (sentence: string) => printMessage(invocation.io, sentence);
  if (late.length > 0) {
    const names = late.map(({ mirror }) => mirror).join(', ');
    await say(
      `The leader still lists the stores of ${names}, so their figures can be outdated or too low. To wait longer, use a longer --timeout.`,
    );
  }
  if (invocation.output === 'table') {
    if (answer.stores.some(({ mirror, objectCount }) => mirror === '' && objectCount === 0)) await say(`The ${emptyPlaceText}`);
    if (cloudsImitated) await say('The stores are local imitations. Nothing is charged.');
    if (failed.length > 0) await say(`These mirrors could not be read: ${failed.map(({ mirror }) => mirror).join(', ')}.`);
  }
  const error = answer.stores.find((store) => store.error !== null)?.error;
  if (error == null) return;
  const reason = Object.hasOwn(reasonTable, error.reason) ? (error.reason as Reason) : 'OTHER';
  throw new EnvCliError({ reason, message: error.message });
}
