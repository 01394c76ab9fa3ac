import { createHash } from 'node:crypto';

import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { DeviceFaults } from '../../../libs/clients/client/src/testing/device-faults.ts';
import { isFullRun } from '../../support/full-run.ts';
import { FaultSequence, type Step, steps } from './fault-sequence.ts';
import type { AgentKind } from './simulated-agent.ts';

jest.setTimeout(300_000);
const seeds = Array.from({ length: isFullRun ? 60 : 3 }, (_, at) => at + 1);
const stepCount = 30;
let device: DeviceFaults;

beforeEach(async () => {
  device = await DeviceFaults.install();
});
afterEach(() => device.restore());

function randomOf(...parts: readonly (string | number)[]): number {
  return createHash('sha256').update(parts.join()).digest().readUInt32BE() / 2 ** 32;
}

/** Returns the first broken rule with the steps before it, or null. */
async function play(kind: AgentKind, seed: number): Promise<string | null> {
  const sequence = new FaultSequence(kind, device);
  const taken: Step[] = [];
  try {
    await sequence.start();
    for (let at = 0; at < stepCount; at++) {
      taken.push(steps[Math.floor(randomOf(kind, seed, at) * steps.length)]!);
      await sequence.take(taken[at]!, randomOf(kind, seed, at, 'choice'));
    }
    await sequence.take('heal', 0);
    return null;
  } catch (error) {
    return `${(error as Error).message}, after: ${taken.join(', ')}`;
  } finally {
    await sequence.close();
  }
}

const kinds: readonly AgentKind[] = ['name', 'file', 'prefix'];

test.each(kinds.flatMap((kind) => seeds.map((seed) => [kind, seed] as const)))(
  'an agent for a %s never goes back, and never hides the age of a value (seed %d)',
  async (kind, seed) => expect(await play(kind, seed)).toBeNull(),
);
