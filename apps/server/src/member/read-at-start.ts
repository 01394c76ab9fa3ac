import { setTimeout as pause } from 'node:timers/promises';

import type { ReadTables } from '@env-cli/keyspace';

import { type Member, MemberUnavailable } from './member.ts';

const attemptMs = 5_000;
const pauseMs = 50;
const waitMsMax = 600_000;

/**
 * Reads the local state for a step of the start. A member that replays its log, installs a snapshot or has a slow disk can miss a
 * deadline. If that ended the start, the next one would begin the same work again.
 */
export async function readAtStart<T>(member: Pick<Member, 'read'>, work: (tables: ReadTables) => T): Promise<T> {
  for (const untilMs = performance.now() + waitMsMax; ; await pause(pauseMs)) {
    try {
      return await member.read({ freshness: { kind: 'any' }, appliedIndex: 0, deadline: performance.now() + attemptMs }, work);
    } catch (error) {
      if (!(error instanceof MemberUnavailable) || error.code === 'stopping' || performance.now() > untilMs) throw error;
    }
  }
}
