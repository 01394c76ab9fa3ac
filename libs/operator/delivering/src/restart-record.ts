/** What the operator notes on a workload. It is written together with the restart, so neither can happen without the other. */
export interface RestartRecord {
  /** The content that the pods have or will get, by the name of the Secret. */
  readonly hashes: ReadonlyMap<string, string>;
  /** The time of the last restart. 0 if there was none. */
  readonly restartedMs: number;
  /** The Secrets whose new content the last restart puts to the test. Empty if the workload was unhealthy before. */
  readonly tests: readonly string[];
}

export function formatRecord({ hashes, restartedMs, tests }: RestartRecord): string {
  return JSON.stringify({ hashes: Object.fromEntries(hashes), restartedMs, tests });
}

/** A missing or damaged record is empty, which never causes a restart. */
export function parseRecord(text: string = '{}'): RestartRecord {
  try {
    const { hashes, restartedMs, tests } = JSON.parse(text) as Record<string, unknown>;
    return {
      hashes: new Map(Object.entries(hashes ?? {}).filter((entry): entry is [string, string] => typeof entry[1] === 'string')),
      restartedMs: Number.isSafeInteger(restartedMs) ? Number(restartedMs) : 0,
      tests: Array.isArray(tests) ? tests.filter((name) => typeof name === 'string') : [],
    };
  } catch {
    return parseRecord();
  }
}
