import { expect, test } from '@jest/globals';

import { useServer } from '../../operations/standalone/server.ts';
import { describeWhere } from '../../support/capability.ts';
import { chromiumMissing } from './browser.ts';
import { accept, useDevices } from './people-visitors.ts';

describeWhere('the console of a standalone member', chromiumMissing, () => {
  const open = useDevices('light');

  test('the console reminds an administrator until the key is saved, and shows the command', async () => {
    const server = await useServer();
    const alice = await open((await server.run('invite', 'alice', '--admin')).stdout.trim());
    await accept(alice, 'Not now');
    await alice.sees('The master key is not saved');
    await alice.page.getByRole('link', { name: 'Show the next steps' }).click();
    await alice.sees(`env-cli-server key --data-dir ${server.dataDir}`);

    await server.run('key');
    await alice.page.reload();
    await alice.sees('The backups are only on the server');
    expect(await alice.page.getByText('The master key is not saved').count()).toBe(0);
  });
});
