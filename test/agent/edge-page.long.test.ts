import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { expect, test } from '@jest/globals';
import { shellWord } from '@env-cli/support';
import { freePorts } from '../../apps/server/src/testing/free-ports.ts';

import { bundledMember } from '../support/cluster.ts';

const runMsMax = 300_000;
const page = readFileSync('docs/edge.md', 'utf8');
const blocksOf = (kind: string): string =>
  [...page.matchAll(new RegExp(`\`\`\`${kind}\n([^\`]*)`, 'g'))].map(([, text]) => text).join('');

test(
  'the commands of docs/edge.md print what the page shows, with free ports',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'env-cli-edge-'));
    for (const [name, path] of Object.entries({ 'env-cli': 'dist/lib/env-cli.js', 'env-cli-server': bundledMember }))
      writeFileSync(join(folder, name), `#!/bin/sh\nexec ${shellWord(process.execPath)} ${shellWord(resolve(path))} "$@"\n`, {
        mode: 0o700,
      });
    const portPattern = /\b[79]\d{3}\b/g;
    const ports = [...new Set(blocksOf('sh').match(portPattern))];
    const free = await freePorts(ports.length);
    const script = blocksOf('sh').replace(portPattern, (port) => String(free[ports.indexOf(port)]));
    const env = { HOME: folder, PATH: `${folder}:${process.env['PATH']}` };
    const shell = spawn('bash', ['-ec', script], { cwd: folder, env, detached: true, timeout: runMsMax });
    let output = '';
    for (const stream of [shell.stdout, shell.stderr]) stream.on('data', (text: Buffer) => (output += text.toString()));
    const closed = once(shell, 'close');
    const [code] = await once(shell, 'exit');
    try {
      process.kill(-shell.pid!, 'SIGKILL');
    } catch {
      // The page has ended all its processes.
    }
    await closed;
    rmSync(folder, { recursive: true });
    expect(code === 0 ? '' : output).toBe('');
    expect(output).toMatch(new RegExp(blocksOf('text').trim().replaceAll('\n', '\n[^]*')));
  },
  2 * runMsMax,
);
