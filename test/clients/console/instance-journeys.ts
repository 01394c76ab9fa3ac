import { expect, test } from '@jest/globals';

import type { Stage } from './stage.ts';

export function instanceJourneys(stage: Stage): void {
  test('a viewer sees who has the newest revision, and is told of an incomplete list', async () => {
    const { admin } = stage;
    await admin.environments.create('fleet/prod', { variables: { POOL: '8' } });
    const visitor = await stage.holder('viewer', 'fleet/');
    await visitor.visit('/environments/fleet/prod?tab=instances');
    await visitor.sees('No instance is known');
    await visitor.inspect('instances-empty');

    await admin.environments.get('fleet/prod', { view: 'full' });
    await admin.environments.set('fleet/prod', { POOL: '16' });
    await visitor.page.getByRole('row', { name: /Behind \d+ No/ }).waitFor();
    const live = await admin.live('fleet/prod').ready;
    await visitor.page.getByRole('row', { name: /Current \d+ Yes/ }).waitFor();
    await visitor.sees('was sent to 1 of 1 instance.');

    // The member loses the reads above its limit for one caller.
    for (let first = 0; first <= 10_000; first += 1000) {
      const selections = Array.from({ length: 1000 }, (_, n) => [`V${first + n}`]);
      await Promise.all(selections.map((variables) => admin.environments.get('fleet/prod', { view: 'full', variables })));
    }
    await visitor.sees('The list is incomplete: member 1 had no space for a read');
    await visitor.inspect('instances');
    await live.close();
    expect(await visitor.revealingCalls()).toEqual([]);
  });
}
