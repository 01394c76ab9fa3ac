import { positionOf } from '@env-cli/environments';
import { afterAll, beforeAll, expect } from '@jest/globals';

import { type Member, MemberUnavailable } from '../member.ts';
import { readNeed, setProposal, testDeadline, TestMembers } from './test-members.ts';

/** The members of the running `describe` block, which {@link clusterOf} starts. */
export let members: TestMembers;

export function clusterOf(size: number, start: () => Promise<unknown>): void {
  beforeAll(async () => {
    members = await TestMembers.create(size);
    await start();
  });
  afterAll(() => members.close());
}

/**
 * Writes a value and retries after a change of the leader, which may happen on a busy machine. Repeating the write changes
 * nothing.
 */
export async function written(environment: string, value: string): Promise<void> {
  for (;;) {
    try {
      // Any member forwards the proposal. The leader may run in another process.
      const { result } = await members.running[0]!.propose(setProposal(environment, 'V', value), testDeadline());
      expect(['applied', 'unchanged']).toContain(result.kind);
      return;
    } catch (error) {
      if (!(error instanceof MemberUnavailable)) throw error;
    }
  }
}

export async function revisionAt(member: Member, kind: 'strong' | 'any' = 'strong'): Promise<number> {
  return member.read(readNeed(kind), (tables) => positionOf(tables).revision);
}
