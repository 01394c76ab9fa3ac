import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { connect } from '@env-cli/client';

import { loadExample } from './example.ts';
import { apiAddresses, type TrialSettings } from './settings.ts';

/** Loads the example into the first cluster of a trial until it has succeeded once, so that deleted examples stay deleted. */
export async function loadTrialExample(settings: TrialSettings, stopped: AbortSignal): Promise<void> {
  const mark = join(settings.dataDir, 'example.txt');
  if (existsSync(mark)) return;
  const client = await connect(apiAddresses(settings), { lazy: true });
  stopped.addEventListener('abort', () => void client.close());
  try {
    stopped.throwIfAborted();
    await loadExample(client, {
      ...(settings.hasClouds ? {} : { mirrorDirectory: join(settings.dataDir, 'example-mirror') }),
      otherRegions: settings.regions.slice(1),
    });
    writeFileSync(mark, 'Delete this file to let --example load the missing examples again.\n');
  } finally {
    await client.close();
  }
}
