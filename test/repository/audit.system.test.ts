import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';

import { expect, test } from '@jest/globals';

const manifest = { dependencies: { sample: '1.0.0' } };
const lock = { lockfileVersion: 3, packages: { '': manifest, 'node_modules/sample': { version: '1.0.0' } } };
const advisories = { sample: [{ id: 1, title: 'A fault', severity: 'high', vulnerable_versions: '*' }] };

test.each([
  ['no list', 'on GitHub', 1, null, 'were not checked'],
  ['no list', 'elsewhere', 0, null, 'were not checked'],
  ['an empty list', 'on GitHub', 0, {}, 'No known vulnerabilities'],
  ['a severe vulnerability', 'elsewhere', 1, advisories, 'high: sample'],
])('if the registry has %s, npm run audit %s exits with %i', async (_content, place, exitCode, list, message) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'env-cli-audit-'));
  writeFileSync(join(folder.path, 'package.json'), JSON.stringify(manifest));
  writeFileSync(join(folder.path, 'package-lock.json'), JSON.stringify(lock));
  await using registry = createServer((request, response) => {
    const body = request.url!.endsWith('/advisories/bulk') ? list : null;
    response.writeHead(body === null ? 404 : 200).end(JSON.stringify(body ?? {}));
  });
  await once(registry.listen(0, '127.0.0.1'), 'listening');
  const env = {
    PATH: process.env['PATH'],
    HOME: folder.path,
    CI: 'true',
    GITHUB_ACTIONS: place === 'on GitHub' ? 'true' : undefined,
    npm_config_registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}`,
    npm_config_noproxy: '127.0.0.1',
  };
  const audit = spawn(process.execPath, [resolve('tools/checks/audit.mjs')], { cwd: folder.path, env });
  const [output] = await Promise.all([text(audit.stdout), once(audit, 'close')]);
  expect([audit.exitCode, output]).toEqual([exitCode, expect.stringContaining(message)]);
});
