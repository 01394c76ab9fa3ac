import { expect, test } from '@jest/globals';

import type { CallContext } from '../../calls/admission/call-context.ts';
import type { Reads } from '../../calls/reads/reads.ts';
import { MemberUnavailable, stalledError } from '../../member/member.ts';
import { confirmedRead, noLeaderMessage } from './confirmed-read.ts';

test.each([
  ['a hanging disk', stalledError(), stalledError().message],
  ['a missing leader', new MemberUnavailable('no-leader', 'no member leads'), noLeaderMessage],
])('a change of the cluster that cannot read names its cause: %s', async (_cause, error, message) => {
  const reads = { readLocal: () => Promise.reject(error) } as unknown as Reads;
  await expect(confirmedRead(reads, { deadline: Infinity } as CallContext, () => null)).rejects.toMatchObject({ message });
});
