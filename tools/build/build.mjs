/**
 * `npm run build`: bundles the programs, and compiles each workspace into its own `dist`. The container image, the operator and the
 * benchmarks run the compiled files. Only `npm run verify` checks types.
 */
import { tsc } from './bundling.mjs';
import { runSteps } from './steps.mjs';

const isBuilt = await runSteps('build', {
  compile: [[process.execPath, tsc, '--build', '--noCheck']],
  bundle: [
    [process.execPath, 'tools/build/bundle.mjs'],
    [process.execPath, 'tools/build/bundle-cli.mjs'],
  ],
});
process.exitCode = isBuilt ? 0 : 1;
