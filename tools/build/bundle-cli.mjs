/**
 * Bundles the command line `env-cli` into a few files in `apps/cli/dist`. Without the bundle, loading two hundred small files
 * takes longer than a short command (docs/decisions/0018-command-line-bundle.md). Each group of verbs is a separate file
 * that is loaded on use.
 */
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { build } from 'esbuild';

import { moduleOptions } from './bundling.mjs';

const folder = fileURLToPath(new URL('../../apps/cli/dist', import.meta.url));
mkdirSync(folder, { recursive: true });
const before = new Set(readdirSync(folder).filter((name) => /^bundle-.*\.js$/.test(name)));
const { metafile } = await build({
  ...moduleOptions,
  entryPoints: [{ in: fileURLToPath(new URL('../../apps/cli/src/main.ts', import.meta.url)), out: 'bundle-main' }],
  outdir: folder,
  chunkNames: 'bundle-[name]-[hash]',
  metafile: true,
  target: 'node22',
  conditions: ['@env-cli/source'],
  // One rarely used verb needs this package. It stays outside the bundle and is loaded on use.
  // The adapters of mirrors run only in members. The SDKs of object stores are loaded on use.
  external: [
    '@peculiar/x509',
    'reflect-metadata',
    '*/adapter.ts',
    '@aws-sdk/*',
    '@azure/*',
    '@googleapis/*',
    'google-auth-library',
  ],
});
// Removes chunks of earlier bundles.
for (const output of Object.keys(metafile.outputs)) before.delete(output.split('/').at(-1));
for (const name of before) rmSync(join(folder, name), { force: true });
