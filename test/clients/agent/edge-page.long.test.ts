import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { shellWord } from '@env-cli/support';
import { expect, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { useFolder } from '../../kit/folder.ts';
import { bundledMember } from '../../support/cluster.ts';

const runMsMax = 300_000;
const page = readFileSync('docs/regions/edge.md', 'utf8');
const blocksOf = (kind: string): string =>
  [...page.matchAll(new RegExp(`\`\`\`${kind}\n([^\`]*)`, 'g'))].map(([, text]) => text).join('');

test(
  'the commands of docs/regions/edge.md print what the page shows, with free ports',
  async () => {
    const folder = useFolder();
    for (const [name, path] of Object.entries({ 'env-cli': 'dist/lib/env-cli.js', 'env-cli-server': bundledMember }))
      writeFileSync(join(folder, name), `#!/bin/sh\nexec ${shellWord(process.execPath)} ${shellWord(resolve(path))} "$@"\n`, {
        mode: 0o700,
      });
    const portPattern = /\b[79]\d{3}\b/g;
    const ports = [...new Set(blocksOf('sh').match(portPattern))];
    const free = await freePorts(ports.length);
    const script = blocksOf('sh').replace(portPattern, (port) => String(free[ports.indexOf(port)]));
    const env = { HOME: folder, PATH: `${folder}:${process.env['PATH']}` };
    // One pipe keeps the order of both outputs.
    const shell = spawn('bash', ['-ec', `exec 2>&1\n${script}`], { cwd: folder, env, detached: true, timeout: runMsMax });
    let output = '';
    shell.stdout.on('data', (text: Buffer) => (output += text.toString()));
    const closed = once(shell, 'close');
    const [code] = await once(shell, 'exit');
    try {
      process.kill(-shell.pid!, 'SIGKILL');
    } catch {
      // The page has ended all its processes.
    }
    await closed;
    expect(code === 0 ? '' : output).toBe('');
    expect(output).toMatch(new RegExp(blocksOf('text').trim().replaceAll('\n', '\n[^]*')));
  },
  2 * runMsMax,
);
