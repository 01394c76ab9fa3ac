import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { connectRegions, type RegionEndpoint, type RouterOptions, type TrafficRouter, type EnvCliError } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { refusedError } from '../errors/cli-error.ts';
import { inputLimits, readFileWithin } from '../formats/bounded-input.ts';
import type { Invocation } from '../invocation.ts';
import { printMessage } from '../output/io.ts';
import { contextsPath } from '../settings/contexts.ts';
import { credentialsOf, noteIgnoredToken } from '../settings/credentials.ts';
import { withFileLock } from '../settings/file-lock.ts';
import { writeSettingsFile } from '../settings/private-file.ts';

/** The regions of `--region-contexts`, or the only cluster. */
export function endpointsOf({ io, settings }: Invocation): (RegionEndpoint & { readonly addresses: string })[] {
  return (settings.regions.length === 0 ? [settings] : settings.regions).map((region) => {
    const { context, endpoint, tls } = region;
    const credentials = credentialsOf(io, region);
    return { name: context ?? '', addresses: endpoint, ...(tls && { tls }), ...(credentials && { credentials }) };
  });
}

export function routerOptionsOf({
  settings: { namespace, timeoutMs, connectTimeoutMs, consistency },
}: Invocation): RouterOptions {
  return { namespace, timeoutMs, connectTimeoutMs, consistency };
}

/** Runs `work` with a router that continues after the earlier commands of this user. */
export async function withRouter<T>(invocation: Invocation, work: (router: TrafficRouter) => Promise<T>): Promise<T> {
  await noteIgnoredToken(invocation.io, invocation.settings);
  const regions = endpointsOf(invocation);
  const id = createHash('sha256')
    .update(regions.map(({ name }) => name).join())
    .digest('hex');
  const path = join(dirname(contextsPath(invocation.io.env)!), 'seen', `${id.slice(0, 16)}.json`);
  const read = (): string[] => (existsSync(path) ? [readFileWithin(path, inputLimits.settings).toString()] : []);
  const before = read();
  const router = await connectRegions(regions, { ...routerOptionsOf(invocation), seen: before }).catch(
    (error: Partial<EnvCliError>) => {
      const isDamaged = error.details?.violations?.[0]?.field === 'options.seen';
      throw isDamaged ? refusedError(`${path} is damaged. Remove it: rm ${shellWord(path)}`) : error;
    },
  );
  const save = async (): Promise<void> => {
    if (router.seen === before[0]) return;
    await withFileLock(`${path}.lock`, async () => {
      // Another command can have ended meanwhile.
      const merged = await connectRegions(regions, { seen: [...read().filter((text) => text !== before[0]), router.seen] });
      writeSettingsFile(path, merged.seen);
      await merged.close();
    });
  };
  try {
    return await work(router);
  } finally {
    await router.close();
    await save().catch((error: Error) =>
      printMessage(invocation.io, `env-cli: a later eventual read can show an older state: ${error.message}`),
    );
  }
}
