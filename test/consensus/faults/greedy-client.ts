import { connect, EnvCliError } from '@env-cli/client';

/** Outside the prefix of the workload, whose history is checked. */
const prefix = 'greedy/';
const environmentCount = 32;
const variableCount = 50;
const valueBytes = 400;
const inFlight = { lists: 16, reads: 1000, writes: 100 } as const;
/** About 6 MB for one fault, so that a long trial does not fill the quota. */
const writesMax = 300;

/** Keeps many lists, reads and large writes in flight at one member. Its calls may fail. Returns a description for the log. */
export async function runGreedyClient(address: string, durationMs: number): Promise<string> {
  const client = await connect(address, { followLeader: false, connectTimeoutMs: 60_000 });
  const { environments } = client;
  const untilMs = performance.now() + durationMs;
  const counts = { started: 0, failed: 0, listed: 0 };
  const nextName = (): string => `${prefix}${counts.started % environmentCount}`;
  const repeat = async (call: () => Promise<unknown>, callsMax = Infinity): Promise<void> => {
    for (let calls = 0; calls < callsMax && performance.now() < untilMs; calls++) {
      counts.started++;
      await call().catch((error: unknown) => {
        if (!(error instanceof EnvCliError)) throw error;
        counts.failed++;
      });
    }
  };
  const write = (): Promise<unknown> => {
    const value = String(performance.now()).padEnd(valueBytes, 'x');
    const variables = Object.fromEntries(Array.from({ length: variableCount }, (_, i) => [`V${i}`, value]));
    return environments.set(nextName(), variables, { createIfAbsent: true });
  };
  const list = async (): Promise<void> => {
    for await (const _ of environments.list({ prefix, view: 'full' })) counts.listed++;
  };
  try {
    await Promise.all([
      ...Array.from({ length: inFlight.writes }, () => repeat(write, writesMax / inFlight.writes)),
      ...Array.from({ length: inFlight.lists }, () => repeat(list)),
      ...Array.from({ length: inFlight.reads }, () => repeat(() => environments.get(nextName()))),
    ]);
  } finally {
    await client.close();
  }
  return `${counts.started} calls, of which ${counts.failed} failed; ${counts.listed} environments listed`;
}
