import { expect, test } from '@jest/globals';

import { LogSyncMetrics } from '../consensus/log-sync-metrics.ts';
import { RecentMaximum } from './recent-maximum.ts';

test('a value counts for at least 60 and at most 70 seconds, however often the maximum is read', () => {
  const maximum = new RecentMaximum();
  maximum.add(5, 9_999);
  maximum.add(1, 9_999);
  maximum.add(3, 10_000);
  expect([10_000, 10_000, 69_999, 70_000, 80_000].map((nowMs) => maximum.at(nowMs))).toEqual([5, 5, 5, 3, 0]);
});

test('two scrapers see the same longest sync of the log', () => {
  const syncs = new LogSyncMetrics();
  syncs.add(250, 1);
  expect([syncs.metrics(), syncs.metrics()].map((metrics) => metrics['log_sync_max_seconds'])).toEqual([0.25, 0.25]);
});
