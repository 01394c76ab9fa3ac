import { expect, test } from '@jest/globals';

import { networkFaults, processFaults } from './faults.ts';
import { fillDisk, fillings, passSnapshot, wipe } from './scenarios.ts';
import { describeTrial, disk, failpointTest, mainFaults, recoveryTests, sidesOf, small, trial } from './trial-suite.ts';

describeTrial(500, () => {
  test.each(fillings)(
    'a member stops with instructions when %s fills its disk, and catches up when the disk has space again',
    async (by) => {
      await fillDisk(trial, small, disk, by);
      expect(trial.running).toEqual(trial.ids);
    },
  );

  // Network namespaces cannot delay packets, and the failpoint tests already kill members. A greedy client could fill the small disk.
  const excluded = new Set<string>([...mainFaults, 'delay', 'kill one', 'kill the leader', 'greedy client']);
  const kinds = [...processFaults, 'slow disk', 'hanging disk', ...networkFaults] as const;
  recoveryTests(kinds.filter((kind) => !excluded.has(kind)));

  test('a member rejects an empty data directory, and accepts its old data directory again', async () => {
    await wipe(trial, 'put back');
    expect(trial.running).toEqual(trial.ids);
  });

  failpointTest({
    'log append': 'kill after',
    'apply transaction': 'kill after',
    'checkpoint rename': 'kill before',
    'outbox commit': 'kill before',
  });

  test('a follower that is behind the log receives a snapshot, even if members are killed during the transfer', async () => {
    const chosen = sidesOf({
      'snapshot receive': 'kill after',
      'snapshot install': 'kill before',
      'log truncation': 'kill after',
    });
    const passed: string[] = [];
    await passSnapshot(trial, chosen, (line) => passed.push(line));
    expect(passed).toHaveLength(3);
  }, 300_000);
});
