import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { chromiumMissing, journeyMsMax, launchChromium } from '../../clients/console/browser.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { User } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';
import { useProxiedCluster } from './proxied-cluster.ts';

describeWhere('the console behind a reverse proxy', chromiumMissing, () => {
  test(
    'it creates a connection that needs no CA, and asks for none',
    async () => {
      const { cluster, proxy, addService } = await useProxiedCluster();
      const ops = await addService('ops', 'admin');
      await cluster.admin.run('set prod LEVEL=info --create');
      const browser = closedAtEnd(await launchChromium());
      const page = await browser.newPage({ ignoreHTTPSErrors: true, permissions: ['clipboard-read', 'clipboard-write'] });
      await page.goto(proxy.url);
      await page.getByLabel('Access token').fill(ops.env['ENV_CLI_TOKEN']!);
      await page.keyboard.press('Enter');
      await page.getByText('prod', { exact: true }).first().click();
      await page.getByText('Use', { exact: true }).click();
      await page.getByRole('button', { name: 'New token' }).click();
      await page.getByRole('dialog').getByRole('textbox').first().fill('ci');
      await page.keyboard.press('Enter');
      await page.getByRole('button', { name: 'Copy the connection' }).click();
      expect(await page.getByRole('dialog').innerText()).not.toMatch(/\bCA\b/);

      const line = await until(async () => (await page.evaluate<string>('navigator.clipboard.readText()')) || false);
      const program = new User({ env: { ENV_CLI_CONNECTION: line, SSL_CERT_FILE: proxy.caFile } });
      expect((await program.spawn('run prod -- printenv LEVEL').result()).output).toBe('info\n');
    },
    journeyMsMax,
  );
});
