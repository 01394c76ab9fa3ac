#!/usr/bin/env node
// This file is plain JavaScript, so that npm can link the program before the first build.
import { existsSync } from 'node:fs';
import module from 'node:module';

const [major] = process.versions.node.split('.').map(Number);
// The package has the first path, and every build in a clone updates it. The container image has only the second one.
const program = ['../../../dist/lib/env-cli.js', '../dist/bundle-main.js']
  .map((path) => new URL(path, import.meta.url))
  .find((url) => existsSync(url));

if (major < 20) {
  process.stderr.write(`env-cli: Node.js ${process.versions.node} is too old. Install Node.js 20 or newer.\n`);
  process.exitCode = 1;
} else if (program === undefined) {
  process.stderr.write("env-cli: it is not built yet. Run 'npm run build' in the clone first.\n");
  process.exitCode = 1;
} else {
  // Caching the compiled code shortens the next start by a third. The cache must be in a directory of the user, because anyone who
  // can write to it controls this program. The default directory of Node.js is shared by all users.
  const { NODE_COMPILE_CACHE, XDG_CACHE_HOME, HOME, LOCALAPPDATA } = process.env;
  const cache = XDG_CACHE_HOME || (process.platform === 'win32' ? LOCALAPPDATA : HOME && `${HOME}/.cache`);
  // Node.js 20 does not support this cache.
  if (NODE_COMPILE_CACHE || cache) module.enableCompileCache?.(NODE_COMPILE_CACHE || `${cache}/env-cli/compiled`);
  await import(program.href);
}
