import assert from 'node:assert/strict';

import { until } from '@env-cli/support/testing';
import { afterEach, beforeAll, jest } from '@jest/globals';
import type { Browser } from 'playwright-core';

import { closedAtEnd } from '../../kit/lifetime.ts';
import { journeyMsMax, launchChromium } from './browser.ts';
import { type Appearances, Visitor } from './visitor.ts';

/** The one request that may leave the console: the return to `env-cli login`. */
const callback = /^request to http:\/\/127\.0\.0\.1:\d+\//;

/** Returns a function that opens a URL on a new device with an authenticator. After each test, no visitor may have met a fault. */
export function useDevices(appearances: Appearances): (url: string) => Promise<Visitor> {
  const visitors: Visitor[] = [];
  let browser: Browser;
  jest.setTimeout(journeyMsMax);
  beforeAll(async () => void (browser = closedAtEnd(await launchChromium())));
  afterEach(async () => {
    const ended = visitors.splice(0);
    const faults = await Promise.all(ended.map((visitor) => visitor.faults()));
    await Promise.all(ended.map(({ page }) => page.context().close()));
    assert.deepEqual(
      faults.flat().filter((fault) => !callback.test(fault)),
      [],
    );
  });
  return async (url) => {
    const visitor = await Visitor.open(browser, url, { appearances });
    visitors.push(visitor);
    const session = await visitor.page.context().newCDPSession(visitor.page);
    await session.send('WebAuthn.enable');
    await session.send('WebAuthn.addVirtualAuthenticator', {
      options: {
        protocol: 'ctap2',
        transport: 'internal',
        hasResidentKey: true,
        hasUserVerification: true,
        isUserVerified: true,
      },
    });
    return visitor;
  };
}

/** Uses the login link that the visitor has opened, and answers the offer of a passkey. */
export async function accept(visitor: Visitor, answer: 'Add a passkey' | 'Not now'): Promise<void> {
  await visitor.push(/^Log in as /);
  await visitor.push(answer);
  await visitor.page.getByRole('dialog').waitFor({ state: 'detached' });
}

export async function copyLoginLink(visitor: Visitor): Promise<string> {
  await visitor.page.evaluate("navigator.clipboard.writeText('')");
  await visitor.push('Copy the login link');
  return await until(async () => (await visitor.page.evaluate<string>('navigator.clipboard.readText()')) || false);
}

export async function logOut(visitor: Visitor): Promise<void> {
  await visitor.push('Account and theme');
  await visitor.press('End', 'Enter');
  await visitor.sees('Log in to env-cli');
}

export const screensOf = ({ page }: Visitor): Promise<string[]> => page.locator('.navigation > a').allTextContents();
