import { PassThrough } from 'node:stream';

import { expect, test } from '@jest/globals';

import type { Channel } from '../connection/channel.ts';
import type { PendingCall } from './pending-call.ts';
import { PipelineStream } from './pipeline-stream.ts';

const ignore = (): void => undefined;

test('the silence of a member counts from the first call in flight, and not from the last response before an idle time', () => {
  const channel = { stream: () => new PassThrough().pause() } as unknown as Channel;
  const stream = new PipelineStream(channel, 0, { onResponse: ignore, sent: ignore, ended: ignore });
  const restartsSilence = (): boolean => {
    stream.lastReceivedMs = -1;
    const id = stream.inFlight.add({} as PendingCall);
    stream.send([{ id, kind: 'get', request: new Uint8Array(), session: null, traceparent: '' }]);
    return stream.lastReceivedMs >= 0;
  };
  expect([restartsSilence(), restartsSilence()]).toEqual([true, false]);
});
