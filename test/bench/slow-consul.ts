import { fork } from 'node:child_process';
import { once } from 'node:events';

export interface SlowConsulStats {
  /** Highest number of concurrent requests. */
  readonly inFlightMax: number;
  /** The values of the requested keys; null for a missing key. */
  readonly values: readonly (string | null)[];
}

export interface SlowConsul {
  readonly url: string;
  stats(keys?: readonly string[]): Promise<SlowConsulStats>;
  close(): void;
}

/** Starts a process with a fake of Consul that responds after a delay, as a remote store does. */
export async function startSlowConsul(responseMs: number): Promise<SlowConsul> {
  const child = fork(new URL('./slow-consul-child.ts', import.meta.url), [String(responseMs)], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
  const [url] = (await once(child, 'message')) as [string];
  return {
    url,
    stats: async (keys = []) => {
      const reply = once(child, 'message');
      child.send(keys);
      return ((await reply) as [SlowConsulStats])[0];
    },
    close: () => void child.kill('SIGKILL'),
  };
}
