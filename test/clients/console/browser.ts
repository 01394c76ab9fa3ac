import { existsSync } from 'node:fs';

import { type Browser, chromium } from 'playwright-core';

export const chromiumPath = process.env['CHROMIUM'] ?? '/usr/bin/chromium';

/** The requirement for `describeWhere`. */
export const chromiumMissing: string | null = existsSync(chromiumPath)
  ? null
  : 'it needs the Debian package chromium, or a path in CHROMIUM';

/**
 * Time limit of a test in a browser, in milliseconds. Its dozens of steps take seconds each on a busy machine.
 * A step that hangs fails earlier, with its own message.
 */
export const journeyMsMax = 300_000;

const disabledFeatures = [
  // Each profile would render the popups of its address bar, and start a spare process.
  'WebUIOmniboxPopup,WebUIOmniboxAimPopup,InitialWebUI,PreloadTopChromeWebUI,SpareRendererForSitePerProcess',
  // Chromium reads only the last list, so this one repeats what Playwright disables.
  'AvoidUnnecessaryBeforeUnloadCheckSync,AvoidCorsURLLoaderRestartOnRedirect,DestroyProfileOnBrowserClose,PaintHolding',
  'HttpsUpgrades,HttpsFirstBalancedModeAutoEnable,ThirdPartyStoragePartitioning,LensOverlay,MediaRouter',
  'OptimizationHints,NetworkTimeServiceQuerying,AimEnabled,PreconnectToSearch',
];

/** Starts a browser that resolves only loopback names. Each name that ends in `.test` is another site on this machine. */
export function launchChromium(args: readonly string[] = []): Promise<Browser> {
  return chromium.launch({
    executablePath: chromiumPath,
    args: [
      '--no-proxy-server',
      '--disable-gpu',
      `--disable-features=${disabledFeatures.join()}`,
      '--font-render-hinting=none',
      '--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1',
      ...args,
    ],
  });
}
