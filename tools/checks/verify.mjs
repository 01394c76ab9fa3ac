/** `npm run verify`: all static checks. Changes no tracked file. With names of steps as arguments, it runs only these steps. */
import { tsc } from '../build/bundling.mjs';
import { runSteps } from './steps.mjs';

const node = process.execPath;
const steps = {
  // The tests and the linter use the declarations that the first command writes.
  types: [
    [node, tsc, '--build'],
    [node, tsc, '--project', 'tsconfig.test.json'],
    [node, tsc, '--project', 'deploy'],
    ['oxlint', '--quiet'],
  ],
  // The plugin only parses faster. The format is the same without it.
  format: [
    [
      'prettier',
      '--check',
      '--plugin',
      '@prettier/plugin-oxc',
      '--cache',
      '--cache-strategy',
      'content',
      '--log-level',
      'warn',
      '.',
    ],
  ],
  imports: [
    ['depcruise', '--cache', '--cache-strategy', 'content', 'libs', 'apps'],
    [node, 'tools/checks/check-folders.mjs'],
  ],
  unused: [['knip']],
  bundles: [[node, 'tools/build/bundle.mjs']],
  wording: [[node, 'tools/checks/check-wording.mjs']],
  proto: [
    ['buf', 'lint'],
    ['buf', 'format', '--diff', '--exit-code', '--exclude-path', 'proto/grpc', '--exclude-path', 'proto/google'],
    ['buf', 'breaking', 'proto', '--against', 'proto/envcli-v1.binpb'],
  ],
};

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(steps);
const unknown = names.find((name) => !Object.hasOwn(steps, name));
if (unknown !== undefined) {
  process.stderr.write(`verify: there is no step '${unknown}'. The steps are ${Object.keys(steps).join(', ')}.\n`);
  process.exit(2);
}
const report = (name, seconds) => process.stderr.write(`verify: ${name} passed in ${Math.round(seconds)} s\n`);
const isVerified = await runSteps('verify', Object.fromEntries(names.map((name) => [name, steps[name]])), report);
process.exitCode = isVerified ? 0 : 1;
