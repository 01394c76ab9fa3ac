import { once } from 'node:events';
import { createServer, get } from 'node:http';
import type { AddressInfo } from 'node:net';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { Browser, Page } from 'playwright-core';

import { chromiumMissing, launchChromium } from '../../clients/console/browser.ts';
import { describeWhere } from '../../support/capability.ts';
import { HttpUser, writeOf } from './requests.ts';
import { ServedApi } from './served-api.ts';

const load = (tag: string, src: string): string =>
  `new Promise((done) => document.body.append(Object.assign(document.createElement('${tag}'), { src: '${src}', onload: done, onerror: done })))`;
const send = (url: string, options: object): string => `fetch('${url}', ${JSON.stringify(options)}).catch(() => null)`;

describeWhere('a member without TLS in a browser', chromiumMissing, () => {
  const valuesPath = '/v1/environments/web?format=dotenv';
  const writePath = '/envcli.v1.Environments/Write';
  const write = JSON.stringify(writeOf('set', 'web', { GREETING: 'changed' }));
  let api: ServedApi;
  let browser: Browser;
  let page: Page;
  let dotenv: string;
  /** It serves the same values without guards, as a control. Requests with X-Env-Cli reach the member, as after a change of DNS. */
  const site = createServer(({ url, headers }, response) => {
    if (headers['x-env-cli'] === undefined) response.end(url === valuesPath ? dotenv : '<!doctype html><body>');
    else get(api.origin + valuesPath, { headers }, (reply) => reply.pipe(response.writeHead(reply.statusCode!)));
  });
  const values = async (): Promise<string> =>
    (await new HttpUser(api.origin).send(valuesPath, { headers: { 'x-env-cli': 'true' } })).text;
  const siteAt = (host: string): string => `http://${host}:${(site.address() as AddressInfo).port}`;
  const memberAt = (host: string): string => `http://${host}:${api.listener.port}`;

  beforeAll(async () => {
    api = await ServedApi.start(undefined, { 'http.public_url': 'http://env.test' });
    await new HttpUser(api.origin).call(writePath, writeOf('create', 'web', { GREETING: 'two words' }));
    dotenv = await values();
    await once(site.listen(0, '127.0.0.1'), 'listening');
    browser = await launchChromium();
    page = await browser.newPage();
  });
  afterAll(async () => {
    await browser.close();
    site.close();
    await api.close();
  });

  /** Runs a script in the page, and waits until the member itself has refused a request of it. */
  async function expectRefused(route: string, script: string): Promise<void> {
    const count = (): number => api.listener.figures()[`http_requests_total{route="${route}",status="403"}`] ?? 0;
    const before = count();
    await page.evaluate(script);
    await until(() => count() > before);
    expect(await values()).toBe(dotenv);
  }

  const post = { method: 'POST', body: write, headers: { 'content-type': 'application/json' } };

  test('without the guards, a script element of another site would read a dotenv file', async () => {
    await page.goto(siteAt('other.test'));
    await page.evaluate(load('script', siteAt('127.0.0.1') + valuesPath));
    expect(await page.evaluate('window.GREETING')).toBe('two words');
  });

  // Without TLS, a browser sends Sec-Fetch-Site only to loopback addresses.
  test.each([
    ['other.test', '127.0.0.1'],
    ['127.0.0.1', '127.0.0.1'],
    ['other.test', 'env.test'],
  ])('a second site at %s neither reads nor writes at the member %s', async (siteHost, memberHost) => {
    const member = memberAt(memberHost);
    await page.goto(siteAt(siteHost));
    for (const tag of ['script', 'iframe']) await expectRefused('values', load(tag, member + valuesPath));
    expect(await page.evaluate('window.GREETING')).toBeUndefined();
    await expectRefused('values', send(member + valuesPath, { headers: { 'x-env-cli': 'true' } }));
    for (const mode of ['cors', 'no-cors']) await expectRefused('methods', send(member + writePath, { ...post, mode }));
    await expectRefused('login', send(`${member}/login/state`, { ...post, mode: 'no-cors' }));
    const field = `<input name='${write.slice(0, -1)}, "reason": "' value='"}'>`;
    await page.setContent(
      `<iframe name="result"></iframe><form target="result" method="post" enctype="text/plain" action="${member}${writePath}">${field}</form>`,
    );
    await expectRefused('methods', 'document.forms[0].submit()');
  });

  test('another site cannot show the console in a frame', async () => {
    await page.goto(siteAt('other.test'));
    const failed = page.waitForEvent('requestfailed', (request) => request.url().endsWith('/ui/'));
    await page.evaluate(load('iframe', `${api.origin}/ui/`));
    expect((await failed).failure()?.errorText).toContain('BLOCKED_BY_RESPONSE');
  });

  test.each([
    ['other.test', 403],
    ['localhost', 200],
  ])('a page whose name %s now leads to the member gets the status %i', async (host, status) => {
    await page.goto(siteAt(host));
    expect(
      await page.evaluate(`fetch('${valuesPath}', { headers: { 'x-env-cli': 'true' } }).then((response) => response.status)`),
    ).toBe(status);
  });
});
