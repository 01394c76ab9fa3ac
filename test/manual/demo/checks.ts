let failed = 0;

/** Prints a check and its result. */
export function check(claim: string, holds: boolean, what = ''): void {
  if (!holds) failed++;
  process.stdout.write(`  ${holds ? 'ok    ' : 'FAILED'}  ${claim}${holds || what === '' ? '' : `: ${what}`}\n`);
}

export function printHeading(title: string): void {
  process.stdout.write(`\n${title}\n`);
}

/** Prints the result of all checks, and sets the exit code. */
export function printResult(): void {
  process.stdout.write(failed === 0 ? '\nAll checks passed.\n' : `\n${failed} checks failed.\n`);
  process.exitCode = failed === 0 ? 0 : 1;
}
