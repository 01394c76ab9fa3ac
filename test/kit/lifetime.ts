/** What the kit starts belongs to the test, the `describe` block or the file that is running at that moment, and ends with it. */

interface Part {
  readonly close: () => unknown;
  /** Returns the output of the part, for the message of a failed test. */
  readonly describe?: () => string;
}

/** The innermost scope is the last one. The first one is that of the file. */
const scopes: Part[][] = [[]];

/** Calls `close` at the end of the running test, block or file, also after a failure. Later parts close first. */
export function atEnd(close: Part['close'], describe?: () => string): void {
  scopes.at(-1)!.push(describe === undefined ? { close } : { close, describe });
}

/** Closes a server, client or fake like {@link atEnd}, and returns it. */
export function closedAtEnd<T extends { close(): unknown }>(part: T): T {
  atEnd(() => part.close());
  return part;
}

/** Like {@link closedAtEnd}, for an emulator or another server that has `stop`. */
export function stoppedAtEnd<T extends { stop(): unknown }>(part: T): T {
  atEnd(() => part.stop());
  return part;
}

export function beginScope(): void {
  scopes.push([]);
}

/** Closes all parts of the innermost scope, and returns the errors of those that failed. */
export async function endScope(): Promise<unknown[]> {
  const parts = scopes.at(-1)!;
  const errors: unknown[] = [];
  for (let part = parts.pop(); part !== undefined; part = parts.pop())
    await Promise.resolve()
      .then(part.close)
      .catch((error: unknown) => errors.push(error));
  if (scopes.length > 1) scopes.pop();
  return errors;
}

/** The last output of all programs and members of the open scopes. */
export function describeParts(): string {
  return scopes
    .flat()
    .map((part) => part.describe?.() ?? '')
    .filter((text) => text !== '')
    .join('\n');
}
