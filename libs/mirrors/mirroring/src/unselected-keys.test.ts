import { expect, test } from '@jest/globals';

import { applyDeleteBrake } from './brake.ts';
import { plan, type PlanRequest, type Step } from './plan.ts';
import type { Stamp } from './stamp.ts';

const writer = { clusterId: 'c1', epoch: 1, mirror: 'default/m', environment: 'prod', revision: 10 };
const noDeletions = { ownedKeys: 1, pendingKeys: 0, recentlyDeletedKeys: 0, shareMaxPercent: 0 };
const refusedKey = {
  key: 'BAD',
  variables: ['BAD'],
  content: { kind: 'refused', reason: 'too large', refusals: [], skipped: false },
} as const;

interface Case {
  readonly variable: 'secret' | 'plain';
  readonly cause: 'update' | 'mark';
  readonly origin?: Stamp['origin'];
  readonly obstacle?: 'leave' | 'brake' | 'refused key';
}

/** The step for the key of a variable that the mirror no longer delivers. */
function stepOf({ variable, cause, origin = 'created', obstacle }: Case): Step['kind'] | 'none' {
  const request: PlanRequest = {
    writer,
    source: { kind: 'wanted', keys: obstacle === 'refused key' ? [refusedKey] : [] },
    observed: {
      keys: [{ key: 'K', stamps: [{ ...writer, valueHash: 'h', origin }], landed: true, valueHash: 'h', version: '1' }],
    },
    drift: 'overwrite',
    onLeave: obstacle === 'leave' ? 'leave' : 'delete',
    hasDelivered: true,
    recentKeys: new Set(cause === 'mark' ? ['K'] : []),
    unselected: { keys: new Set(['K']), areSecrets: variable === 'secret' },
  };
  const planned = plan(request);
  if (planned.kind !== 'plan') throw new Error(planned.kind);
  const items = obstacle === 'brake' ? applyDeleteBrake(planned.items, noDeletions) : planned.items;
  return items.at(-1)!.step?.kind ?? 'none';
}

test.each<[Case, ReturnType<typeof stepOf>]>([
  [{ variable: 'plain', cause: 'update' }, 'delete'],
  [{ variable: 'plain', cause: 'update', origin: 'adopted' }, 'release'],
  [{ variable: 'plain', cause: 'update', obstacle: 'leave' }, 'none'],
  [{ variable: 'plain', cause: 'update', obstacle: 'refused key' }, 'none'],
  [{ variable: 'plain', cause: 'mark', origin: 'adopted', obstacle: 'leave' }, 'delete'],
  [{ variable: 'plain', cause: 'mark', obstacle: 'brake' }, 'none'],
  [{ variable: 'secret', cause: 'update', origin: 'adopted' }, 'release'],
  [{ variable: 'secret', cause: 'update', obstacle: 'leave' }, 'delete'],
  [{ variable: 'secret', cause: 'update', obstacle: 'brake' }, 'none'],
  [{ variable: 'secret', cause: 'update', obstacle: 'refused key' }, 'delete'],
  [{ variable: 'secret', cause: 'mark', origin: 'adopted', obstacle: 'brake' }, 'delete'],
])('the key of a variable that leaves the choice of a mirror with %j gets the step %s', (given, expected) => {
  expect(stepOf(given)).toBe(expected);
});
