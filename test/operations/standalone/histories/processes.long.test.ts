import { jest, test } from '@jest/globals';

import { stoppedAtEnd } from '../../../kit/lifetime.ts';
import { describeWhere } from '../../../support/capability.ts';
import { isFullRun } from '../../../support/full-run.ts';
import { Seaweed } from '../../../support/object-stores.ts';
import { Server } from '../server.ts';
import { bucketPlace } from './bucket-place.ts';
import { folderPlace } from './folder-place.ts';
import { runSequence } from './model.ts';
import { RealWorld } from './real-world.ts';

jest.setTimeout(600_000);

const seeds = Array.from({ length: isFullRun ? 6 : 1 }, (_, at) => at + 2);
const steps = 20;

describeWhere('seeded sequences with member processes', process.platform === 'win32' ? 'it needs a socket' : null, () => {
  test.each(seeds)('in sequence %d with a folder, the printed commands never lead silently to an older state', async (seed) => {
    const server = await Server.prepare();
    const world = await RealWorld.create(server, folderPlace(server.backupDir), `--backup-dir=${server.backupDir}`);
    await runSequence(world, seed, steps, new Map());
  });
});

describeWhere('seeded sequences with member processes and SeaweedFS', Seaweed.missing(), () => {
  test.each(seeds)('in sequence %d with a bucket, the printed commands never lead silently to an older state', async (seed) => {
    const store = stoppedAtEnd(await Seaweed.start());
    const place = await bucketPlace(store, 'prod');
    const server = await Server.prepare();
    server.env = store.env;
    await runSequence(await RealWorld.create(server, place, `--backup-url=${place.url}`), seed + 100, steps, new Map());
  });
});
