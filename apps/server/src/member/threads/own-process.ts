/** The exit code that shells and container engines report for SIGKILL. */
export const killedExitCode = 137;

/** Ends the process without waiting for its threads, and without a core dump, which would contain secrets. */
export function killOwnProcess(): void {
  process.kill(process.pid, 'SIGKILL');
  // Linux ignores that signal from the first process of a container. The start of another program also ends all threads.
  process.execve?.(process.execPath, [process.execPath, '--eval', `process.exitCode = ${killedExitCode}`], {});
}
