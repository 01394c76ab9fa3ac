import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { Cluster } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { Program } from '../../../apps/server/src/testing/program.ts';
import { TestClient } from '../../../apps/server/src/testing/test-server.ts';

test('a member that stops while DNS is down names the lookup that it waits for, and then stops without an error', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'env-cli-lookup-'));
  const [pipe, preload] = [join(folder, 'pipe'), join(folder, 'lookup.cjs')];
  execFileSync('mkfifo', [pipe]);
  // Like a real lookup, the read of a pipe occupies the thread pool and cannot be cancelled.
  writeFileSync(
    preload,
    `const fs = require('node:fs');
    require('node:dns').promises.lookup = async (name) => {
      if (!require('node:worker_threads').isMainThread) {
        fs.writeSync(2, 'looking up ' + name + '\\n');
        await fs.promises.readFile(${JSON.stringify(pipe)});
      }
      throw new Error('EAI_AGAIN');
    };`,
  );
  const [api, peers, metrics] = await freePorts(3);
  const addresses = [`--listen=127.0.0.1:${api}`, `--peer-listen=127.0.0.1:${peers}`, `--metrics-port=${metrics}`];
  const flags = [`--data-dir=${join(folder, 'data')}`, '--plain-secrets', '--bootstrap', '--insecure', ...addresses];
  const member = new Program(flags, { NODE_OPTIONS: `--require=${preload}` });
  const client = new TestClient(`127.0.0.1:${api}`);
  try {
    await member.ready();
    // The call outlasts the first attempt to reach the new member.
    const adding = client.call(Cluster, 'addMember', { memberId: 2n, peerAddress: 'peer.test:7381' }, { deadlineMs: 4_000 });
    await Promise.all([adding.catch(() => undefined), member.waitForOutput('looking up peer.test')]);
    member.child.kill('SIGTERM');
    await member.waitForOutput('the member stops when its DNS lookup of peer.test ends');
    await writeFile(pipe, '');
    expect(await member.exited).toBe(0);
    expect(member.output.match(/looking up/g)).toHaveLength(1);
  } finally {
    client.close();
    await member.stop('SIGKILL');
    rmSync(folder, { recursive: true });
  }
});
