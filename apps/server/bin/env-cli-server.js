#!/usr/bin/env node
// This file is plain JavaScript, so that npm can link the program before the first build.
import { existsSync } from 'node:fs';

const [major, minor] = process.versions.node.split('.').map(Number);
const program = new URL('../../../dist/lib/main.js', import.meta.url);

if (major < 22 || (major === 22 && minor < 19)) {
  process.stderr.write(
    `env-cli-server: Node.js ${process.versions.node} is too old for a member. Install Node.js 22.19 or newer. ` +
      "To try a cluster on this machine, 'env-cli start' works with Node.js 20 as well.\n",
  );
  process.exitCode = 1;
} else if (!existsSync(program)) {
  process.stderr.write("env-cli-server: it is not built yet. Run 'npm run build' in the clone first.\n");
  process.exitCode = 1;
} else {
  // Node.js warns that its SQLite is experimental. The member uses it only to lock the data directory, and the tests cover this version.
  const warn = process.emitWarning.bind(process);
  process.emitWarning = (warning, ...rest) => {
    if (rest[0] !== 'ExperimentalWarning') warn(warning, ...rest);
  };
  await import(program.href);
}
