import { expect, test } from '@jest/globals';

import { replyOf } from '../../base/otlp/receiver-reply.ts';
import { signals } from '../../base/otlp/signals.ts';
import { idsBelow, type Span } from './span.ts';
import { spanLimits, SpanQueue } from './span-queue.ts';

const span: Span = { ...idsBelow(''), name: 'a', kind: 'server', startMs: 0, endMs: 1, isFailed: false, attributes: {} };

function setUp(status: number, text = '') {
  const world = { status, nowMs: 0, sentAtMs: [] as number[], warnings: [] as string[] };
  const queue = new SpanQueue({
    send: async () => {
      world.sentAtMs.push(world.nowMs);
      return replyOf({ status: world.status, headers: {}, text }, signals.traces, 0);
    },
    warn: (problem) => world.warnings.push(problem),
    nowMs: () => world.nowMs,
  });
  return { queue, world };
}

test('while the receiver fails, the queue is limited, retries slow down, and the log gets one warning', async () => {
  const { queue, world } = setUp(404);
  for (let at = 0; at < spanLimits.queuedMax + 3; at++) queue.add([span]);
  for (; world.nowMs < 61_000; world.nowMs += 1_000) await queue.flush();
  expect(world.sentAtMs).toEqual([0, 1_000, 3_000, 7_000, 15_000, 31_000]);
  expect(world.warnings).toEqual([expect.stringContaining('Check observability.tracing_endpoint')]);
  world.status = 200;
  await Promise.all([queue.flush(), queue.flush()]);
  expect(queue.figures()).toEqual({
    traces_exported_spans_total: spanLimits.queuedMax,
    traces_dropped_spans_total: 3,
    traces_export_failures_total: 6,
  });
});

test.each([
  [400, '', 3],
  [200, '{"partialSuccess":{"rejectedSpans":"2"}}', 2],
])('spans that are rejected with HTTP %d are not sent again', async (status, text, dropped) => {
  const { queue, world } = setUp(status, text);
  queue.add([span, span, span]);
  await queue.flush();
  await queue.stop();
  expect([world.sentAtMs.length, queue.figures()['traces_dropped_spans_total']]).toEqual([1, dropped]);
});

test('a receiver that never responds does not prevent the stop', async () => {
  const queue = new SpanQueue({
    send: (_spans, stop) =>
      new Promise((resolve) =>
        stop.addEventListener('abort', () => resolve({ kind: 'failed', problem: '', retryAfterMs: null })),
      ),
    warn: () => undefined,
    nowMs: () => 0,
  });
  queue.add([span]);
  await queue.stop();
  expect(queue.figures()['traces_export_failures_total']).toBe(1);
});
