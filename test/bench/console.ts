import { connect } from '@env-cli/client';
import type { Browser, BrowserContext } from 'playwright-core';

import { loadExample } from '../../apps/server/src/subcommands/trial/example.ts';
import { freePorts } from '../../apps/server/src/testing/free-ports.ts';
import { launchChromium } from '../console/browser.ts';
import { LocalCluster } from '../support/cluster.ts';

const loadCount = 11;
const writeCount = 200;
const editCount = 10;

/** Code for the page. It resolves after the first frame that shows the string. */
const painted = (shown: string): string => `new Promise(function look(resolve) {
  requestAnimationFrame(() => (document.body?.textContent.includes('${shown}') ? setTimeout(resolve) : look(resolve)));
})`;

/** Code for the page. It records the time from each key until the end of the next frame. */
const recordKeys = `window.keysMs = [];
  addEventListener('keydown', ({ timeStamp }) => requestAnimationFrame(() => setTimeout(() => keysMs.push(performance.now() - timeStamp))), true)`;

function lineOf(title: string, timesMs: readonly number[]): string {
  const at = (share: number): number => Math.round(timesMs.toSorted((a, b) => a - b)[Math.ceil(share * timesMs.length) - 1]!);
  return `${title}: median ${at(0.5)} ms, p99 ${at(0.99)} ms (${timesMs.length} samples)`;
}

async function measureLoads(title: string, browser: Browser | BrowserContext, url: string): Promise<string> {
  const timesMs: number[] = [];
  for (let count = 0; count < loadCount; count++) {
    const page = await browser.newPage();
    await (await page.context().newCDPSession(page)).send('Network.clearBrowserCache');
    await page.addInitScript(`window.shownMs = ${painted('DB_POOL_SIZE')}.then(() => performance.now())`);
    await page.goto(url);
    timesMs.push(await page.evaluate<number>('shownMs'));
    await page.close();
  }
  return lineOf(`first screen, empty cache, ${title}`, timesMs);
}

async function measureKeys(browser: Browser, url: string): Promise<string[]> {
  const page = await browser.newPage();
  await page.goto(url);
  await page.getByRole('grid').focus();
  await page.evaluate(recordKeys);
  const times = {
    'a character of a value': [] as number[],
    'a character of the filter': [] as number[],
    'Enter and arrows': [] as number[],
  };
  const press = async (kind: keyof typeof times, keys: readonly string[]): Promise<void> => {
    for (const key of keys) await page.keyboard.press(key, { delay: 120 });
    times[kind].push(...(await page.evaluate<number[]>(`${painted('')}.then(() => keysMs.splice(0))`)));
  };
  for (let count = 0; count < editCount; count++) {
    await press('Enter and arrows', ['ArrowDown', 'Enter']);
    await press('a character of a value', 'some-value'.split(''));
    await press('Enter and arrows', ['Enter']);
  }
  await page.keyboard.press('/');
  for (let count = 0; count < editCount; count++)
    await press('a character of the filter', ['3', String(count), 'Backspace', 'Backspace']);
  await page.close();
  return Object.entries(times).map(([kind, timesMs]) => lineOf(`4,096 variables, ${kind}`, timesMs));
}

/** Measures the console of three members in Chromium. */
export async function measureConsole(directory: string): Promise<string> {
  const ports = await freePorts(3);
  const cluster = await LocalCluster.start({ directory, memberFlags: (id) => [`--http-listen=127.0.0.1:${ports[id - 1]}`] });
  const [client, browser] = await Promise.all([connect(cluster.addresses), launchChromium()]);
  try {
    const base = `http://127.0.0.1:${ports[0]}/ui/environments`;
    await loadExample(client);
    await client.environments.create('large', {
      variables: Object.fromEntries(Array.from({ length: 4096 }, (_, at) => [`NAME_${at}`, `value ${at}`])),
    });
    const profile = await browser.newContext();
    // An open tab keeps the window of the profile.
    await profile.newPage();
    const lines = [
      await measureLoads('while a new profile starts', browser, `${base}/payments/`),
      await measureLoads('in a new tab', profile, `${base}/payments/`),
      ...(await measureKeys(browser, `${base}/large`)),
    ];
    const page = await browser.newPage();
    await page.goto(`${base}/payments/`);
    await page.getByRole('grid').waitFor();
    const timesMs: number[] = [];
    for (let count = 0; count < writeCount; count++) {
      const beganMs = performance.now();
      await Promise.all([
        page.evaluate(painted(`write-${count}`)),
        client.environments.set('payments/prod', { DB_URL: `write-${count}` }),
      ]);
      timesMs.push(performance.now() - beganMs);
    }
    return [...lines, lineOf('a write until it is visible', timesMs)].join('\n');
  } finally {
    await Promise.all([browser.close(), client.close()]);
    await cluster.close();
  }
}
