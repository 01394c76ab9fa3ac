/** Runs the steps of `npm run verify` in parallel, without mixing their output. */
import { spawn } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { basename } from 'node:path';

/** Resolves to the output of a command, and whether it succeeded. */
function run([program, ...args]) {
  // On Windows, the programs of packages are scripts of the shell.
  const shell = process.platform === 'win32' && program !== process.execPath;
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'], shell });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (text) => (output += text));
  child.on('error', ({ message }) => (output += `${message}\n`));
  return new Promise((resolve) => child.on('close', (code) => resolve({ output, isOk: code === 0 })));
}

/**
 * Runs all steps, also if one fails. A step is a list of commands, and ends at the first one that fails. Steps start in the given
 * order, so name the longest first. Resolves to whether all succeeded.
 */
export async function runSteps(script, steps, onSuccess = () => undefined) {
  const pending = Object.entries(steps);
  const failed = [];
  const runStep = async ([name, commands]) => {
    const beganMs = performance.now();
    for (const [program, ...args] of commands) {
      const { output, isOk } = await run([program, ...args]);
      if (!isOk) process.stderr.write(`\n${script}: ${name} failed: ${[basename(program), ...args].join(' ')}\n`);
      process.stderr.write(output);
      if (!isOk) return void failed.push(name);
    }
    return onSuccess(name, (performance.now() - beganMs) / 1000);
  };
  const work = async () => {
    while (pending.length > 0) await runStep(pending.shift());
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  if (failed.length > 0) process.stderr.write(`\n${script}: failed steps: ${failed.join(', ')}. Their messages are above.\n`);
  return failed.length === 0;
}
