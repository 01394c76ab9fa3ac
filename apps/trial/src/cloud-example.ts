import { connect } from '@env-cli/client';

import { type Cloud, cloudStores } from './cloud-messages.ts';

export const cloudPrefix = 'shop/';
export const cloudEnvironment = `${cloudPrefix}prod`;
/** Short enough to watch a repair. The scans then cost some dollars a month, which `cloud advise` offers to save. */
export const cloudScanMs = 10_000;
const deliveryMsMax = 120_000;

/** Creates one environment and a mirror to each cloud in a new cluster. Resolves when all mirrors have delivered it. */
export async function loadCloudExample(
  endpoints: readonly string[],
  clouds: readonly Cloud[],
  signal: AbortSignal,
): Promise<void> {
  const client = await connect(endpoints, { lazy: true });
  try {
    const variables = {
      API_KEY: { value: 'sk_demo_1234', secret: true },
      DB_URL: { value: 'postgres://db.internal/shop', secret: false },
      LOG_LEVEL: { value: 'info', secret: false },
    };
    await client.environments.set(cloudEnvironment, variables, { createIfAbsent: true, signal });
    for (const name of clouds) {
      const target = { provider: cloudStores[name].provider };
      await client.mirrors.create({ name, prefix: cloudPrefix, target, scanIntervalMs: cloudScanMs }, { signal });
    }
    const { behind } = await client.mirrors.wait({ timeoutMs: deliveryMsMax, signal });
    if (behind.length > 0) throw new Error(`these mirrors did not deliver: ${behind.join(', ')}. Start the trial again`);
  } finally {
    await client.close();
  }
}
