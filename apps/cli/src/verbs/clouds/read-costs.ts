import { type CloudCostsAnswer, EnvCliError, type Reason, reasonTable } from '@env-cli/client';

import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { hasTarget } from '../../mirrors/target-options.ts';
import { estimatedCosts } from './earlier-costs.ts';
import { emptyPlaceText, type PlaceFlags, placeOf, withStoreClient } from './place.ts';

/** The costs, and the fields that the data of `cloud cost` and `cloud advise` have in common. */
export interface ReadCosts extends CloudCostsAnswer {
  /** Whether the leader has an earlier version, so that the command line has estimated the costs. */
  readonly isEstimated: boolean;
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
  const { answer, cloudsImitated, isEstimated } = await withStoreClient(invocation, async (client) => {
    const costs = await client.clouds.costs({ ...place, refresh: true }).catch((error: unknown) => {
      // Earlier command lines have no place.
      if (error instanceof EnvCliError && error.reason === 'EARLIER_VERSION' && !('place' in place)) return null;
      throw error;
    });
    if (costs === null) return { answer: await estimatedCosts(client), cloudsImitated: false, isEstimated: true };
    return { answer: costs, cloudsImitated: (await client.cluster.defaults()).cloudsImitated, isEstimated: false };
  });
  const elapsedMs = Math.ceil(performance.now() - begunMs) + 1;
  const failed = answer.stores.flatMap(({ mirror, error }) => (error === null ? [] : { mirror, error: error.message }));
  await print({
    ...answer,
    isEstimated,
    data: { pricesOf: answer.pricesDate, currency: 'USD', ...(failed.length > 0 && { failed }) },
  });
  const late = answer.stores.filter(
    ({ error, ageMs, lines, usd }) => error === null && (lines.length > 0 || usd === null) && (ageMs ?? Infinity) > elapsedMs,
  );
  const say = (sentence: string) => printMessage(invocation.io, sentence);
  if (isEstimated)
    await say(
      'The members have an earlier version. Until their upgrade, there is no advice, and the costs assume one version of each object and a scan every 10 minutes.',
    );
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
