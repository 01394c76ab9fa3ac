import { create, fromBinary } from '@bufbuild/protobuf';
import { Environments, WatchRequestSchema, WatchResponseSchema } from '@env-cli/wire';
import { expect, jest, test } from '@jest/globals';

import { grantOf, switchAccessOn } from '../../apps/server/src/testing/access-rules.ts';
import { InProcessApi } from '../../apps/server/src/testing/in-process-calls.ts';
import { PlacedRegions } from '../../apps/server/src/testing/placed-regions.ts';
import { OperatedRegions } from './admin/operated-regions.ts';

const hourMs = 3_600_000;

test('an idle watch over several regions ends with a grant in another region', async () => {
  await using stack = new AsyncDisposableStack();
  const regions = stack.adopt(
    await PlacedRegions.start(['eu', 'us'], () => ({ options: { 'server.watch_progress_interval': 1_000 } })),
    (each) => each.close(),
  );
  await new OperatedRegions(regions.all).run('eu', 'placement set shops/ --home hash --copies 1 --slots 2');
  const [eu, us, grant] = [regions.all.get('eu'), regions.all.get('us'), grantOf('bob', 'viewer')];
  await switchAccessOn(eu.member, [{ ...grant, untilMs: Date.now() + hourMs }]);
  await switchAccessOn(us.member, [grant]);
  const api = InProcessApi.on(us.server.modules, 2 * hourMs);
  const call = api.start(Environments.method.watch, 'bob');
  call.send(
    create(WatchRequestSchema, {
      watchId: 1n,
      action: { case: 'start', value: { spanRegions: true, scope: { case: 'prefix', value: 'shops/' } } },
    }),
  );
  const clock = stack.adopt(jest.spyOn(Date, 'now'), (spy) => spy.mockRestore());
  const events: string[] = [];
  for await (const bytes of api.responses(call)) {
    const { event } = fromBinary(WatchResponseSchema, bytes);
    events.push(event.case === 'ended' ? event.value.status!.message : event.case!);
    if (event.case === 'progress') clock.mockImplementation(() => new Date().getTime() + hourMs);
    if (event.case === 'ended') break;
  }
  expect(events.join()).toMatch(/progress.*right/);
});
