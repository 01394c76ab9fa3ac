import { execFile } from 'node:child_process';
import { execPath } from 'node:process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { compiledBuild } from './build.ts';
import { figure, textTable } from './text-table.ts';

const execute = promisify(execFile);
const program = fileURLToPath(new URL('./allocations-child.ts', import.meta.url));
/** Without a garbage collection, the size of the heap shows all allocations. */
const flags = ['--disable-warning=ExperimentalWarning', '--min-semi-space-size=1024', '--max-semi-space-size=1024'];

interface ChildReport {
  readonly variables: number;
  readonly bytesPerVariable: number;
}

/** Bytes that the state machine allocates for each variable of a write. */
export async function allocatedBytes(variablesPerWrite: number): Promise<number> {
  const { stdout } = await execute(execPath, ['--conditions=@env-cli/source', ...flags, program, String(variablesPerWrite)]);
  return (JSON.parse(stdout) as ChildReport).bytesPerVariable;
}

/** A table of the work of the state machine, in counters that do not depend on the speed of the machine. Needs Valgrind. */
export async function measureCounters(): Promise<string> {
  // Valgrind runs compiled libraries, because it would slow down the removal of types from the sources.
  compiledBuild();
  const rows: string[][] = [];
  for (const count of [1, 100]) {
    const [whole, warmUp] = await Promise.all([instructionsOf([String(count)]), instructionsOf([String(count), 'warm-up'])]);
    const instructions = (whole.instructions - warmUp.instructions) / whole.variables;
    rows.push([String(count), figure(instructions), figure(await allocatedBytes(count))]);
  }
  return textTable(['variables in a write', 'instructions for each', 'allocated bytes for each'], rows);
}

async function instructionsOf(args: readonly string[]): Promise<ChildReport & { readonly instructions: number }> {
  const tool = ['--tool=cachegrind', '--cache-sim=no', '--cachegrind-out-file=/dev/null'];
  // `--predictable` lets V8 compile the same functions at the same points of each run.
  const { stdout, stderr } = await execute('valgrind', [...tool, execPath, '--predictable', ...flags, program, ...args]);
  const [, count] = /I\s+refs:\s+([\d,]+)/.exec(stderr) ?? [];
  if (count === undefined) throw new Error(`Valgrind reported no number of instructions: ${stderr}`);
  return { ...(JSON.parse(stdout) as ChildReport), instructions: Number(count.replaceAll(',', '')) };
}
