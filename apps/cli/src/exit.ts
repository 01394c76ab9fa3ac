/**
 * Ends the process now. All output must be written.
 *
 * `process.exit` waits for name lookups, which cannot be cancelled and take 20 s or more while DNS is down. Starting another program in this
 * process ends them.
 */
export function exit(code: number): never {
  if (process.platform !== 'win32' && process.getActiveResourcesInfo().includes('GetAddrInfoReqWrap')) {
    // This is the last listener, so all others have run.
    process.on('exit', () => process.execve?.(process.execPath, ['node', '--eval', `process.exitCode = ${code}`], {}));
  }
  process.exit(code);
}
