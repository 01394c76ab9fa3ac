#!/usr/bin/env node
// This file is plain JavaScript, so that npm can link the program before the first build.
import { existsSync } from 'node:fs';

const program = new URL('../../../dist/lib/operator.js', import.meta.url);
if (existsSync(program)) {
  await import(program.href);
} else {
  process.stderr.write("env-cli-operator: it is not built yet. Run 'npm run build' in the clone first.\n");
  process.exitCode = 1;
}
