/** What the kit starts belongs to the test, the `describe` block or the file that is running at that moment, and ends with it. */

interface Part {
  readonly close: () => unknown;
  /** Returns the output of the part, for the message of a failed test. */
  readonly describe?: () => string;
}

/** Jest has no time limit for the code that calls {@link endScope}. */
const closeMsDefault = 300_000;
/** Fake timers do not replace these copies. */
const { setTimeout, clearTimeout } = globalThis;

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

/** Closes all parts of the innermost scope, and returns the errors of those that failed or did not close in time. */
export async function endScope(closeMsMax: number = closeMsDefault): Promise<unknown[]> {
  const parts = scopes.at(-1)!;
  const errors: unknown[] = [];
  for (let part = parts.pop(); part !== undefined; part = parts.pop())
    await closeWithin(part, closeMsMax).catch((error: unknown) => errors.push(error));
  if (scopes.length > 1) scopes.pop();
  return errors;
}

async function closeWithin({ close }: Part, msMax: number): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise((_resolve, reject) => {
    timer = setTimeout(() => reject(new Error(`this clean-up has not ended after ${msMax} ms: ${String(close)}`)), msMax);
  });
  try {
    await Promise.race([close(), late]);
  } finally {
    clearTimeout(timer);
  }
}

/** The last output of all programs and members of the open scopes. */
export function describeParts(): string {
  return scopes
    .flat()
    .map((part) => part.describe?.() ?? '')
    .filter((text) => text !== '')
    .join('\n');
}
