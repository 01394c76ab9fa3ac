import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { afterAll, expect, test } from '@jest/globals';

import { describeWhere } from '../../support/capability.ts';
import { Azurite, Seaweed, type StoreServer } from '../../support/object-stores.ts';
import { GcsSink } from './gcs-sink.ts';

/** The garbage collector moves the peak by a few parts. */
const growthMibMax = 32;

/** Uploads a file as a member does, and prints the peak of its resident memory in KiB. `maxRSS` would include that of the parent. */
const script = `
  import { readFileSync } from 'node:fs';
  import { ObjectStore, parseStoreUrl } from '@env-cli/provider-registry';
  import { storeSettingsOf } from './apps/cli/src/backups/store-settings.ts';
  const store = new ObjectStore(parseStoreUrl(process.argv[1]), storeSettingsOf(process.env, {}));
  await store.add('x.backup', process.argv[2], new AbortController().signal);
  console.log(/VmHWM:\\s*(\\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))[1]);
`;

const folder = mkdtempSync(join(tmpdir(), 'env-cli-upload-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function peakMibOf(server: StoreServer, sizeMib: number): Promise<number> {
  const file = join(folder, 'zeros');
  writeFileSync(file, '');
  truncateSync(file, sizeMib * 2 ** 20);
  const args = ['--conditions=@env-cli/source', '--input-type=module', '--eval', script, server.url(String(sizeMib)), file];
  return Math.round(Number((await promisify(execFile)(process.execPath, args, { env: server.env })).stdout) / 1_024);
}

for (const Kind of [Seaweed, Azurite, GcsSink]) {
  describeWhere(`uploads to ${Kind.name}`, Kind.missing(), () => {
    test('an upload of 1 GiB needs the same memory as one of 100 MiB', async () => {
      const server = await Kind.start();
      try {
        const [smallMib, largeMib] = [await peakMibOf(server, 100), await peakMibOf(server, 1_024)];
        process.stderr.write(`${Kind.name}: peak of ${smallMib} MiB for 100 MiB, and ${largeMib} MiB for 1 GiB\n`);
        expect(largeMib - smallMib).toBeLessThan(growthMibMax);
      } finally {
        await server.stop();
      }
    }, 1_800_000);
  });
}
