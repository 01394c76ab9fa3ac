import { until } from '@env-cli/support/testing';

import { type MemberOptions, startMember } from '../start-member.ts';
import { setProposal, testDeadline } from './test-members.ts';

/**
 * Runs a member, and exits during its writes without stopping it.
 *
 * The arguments are the options as JSON, the number of concurrent writers, the number of writes of each, and the exit code.
 */
const options = JSON.parse(process.argv[2]!) as MemberOptions;
const [writersCount, writesEach, exitCode] = process.argv.slice(3).map(Number) as [number, number, number];

const member = await startMember(options, () => undefined);
await until(() => member.view().leaderId);
await Promise.all(
  Array.from({ length: writersCount }, async (_, writer) => {
    for (let count = 0; count < writesEach; count++)
      await member.propose(setProposal(`e/${writer}`, 'V', String(count)), testDeadline(60_000));
    process.exit(exitCode);
  }),
);
