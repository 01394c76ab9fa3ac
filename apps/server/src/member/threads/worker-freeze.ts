// If a worker is terminated during a write transaction, lmdb-js waits for ever for its own lock.
// If it is terminated within the native code of lmdb-js, the process can abort.
// A frozen worker has no write transaction, and runs no code.

import { MessageChannel, type Worker } from 'node:worker_threads';

import { killOwnProcess } from './own-process.ts';
import type { WorkerCommand } from './thread-messages.ts';

/** Maximum time in milliseconds for a worker to end its turn of the event loop. */
const timeoutMs = 5_000;

/** Maximum time in seconds for a worker to release its resources after its last code has run. A pause of the process counts as one. */
const exitSecondsMax = 10;

const running = new Set<Worker>();

/** Freezes a worker when the process exits, because the exit terminates all workers. Returns a function that cancels this. */
export function freezeAtExit(worker: Worker): () => void {
  if (running.size === 0) process.on('exit', freezeRunning);
  running.add(worker);
  return () => {
    running.delete(worker);
    if (running.size === 0) process.off('exit', freezeRunning);
  };
}

/** Resolves when the worker is frozen, or after the timeout. */
export async function freeze(worker: Worker): Promise<void> {
  await Atomics.waitAsync(requestFreeze(worker), 0, 0, timeoutMs).value;
}

/**
 * Calls `onHung` and kills the process if a worker begins to exit and does not finish. Node.js terminates a worker that exceeds its heap
 * limit without a freeze, and reports this only after the exit.
 */
export function killIfExitHangs(worker: Worker, onHung: () => void): void {
  const { port1, port2 } = new MessageChannel();
  worker.postMessage({ kind: 'hold', port: port2 } satisfies WorkerCommand, [port2]);
  let timer: NodeJS.Timeout | undefined;
  const onExiting = (): void => {
    let seconds = 0;
    timer = setInterval(() => {
      if (++seconds < exitSecondsMax) return;
      onHung();
      killOwnProcess();
    }, 1_000);
  };
  port1.once('close', onExiting).unref();
  worker.once('exit', () => {
    port1.off('close', onExiting);
    clearInterval(timer);
  });
}

/** Called on the worker when it holds no lock. Blocks until the worker is terminated. */
export function confirmFreeze(frozen: Int32Array): never {
  Atomics.store(frozen, 0, 1);
  Atomics.notify(frozen, 0);
  for (;;) Atomics.wait(frozen, 0, 1);
}

function freezeRunning(): void {
  for (const frozen of [...running].map(requestFreeze))
    if (Atomics.wait(frozen, 0, 0, timeoutMs) === 'timed-out') killOwnProcess();
}

function requestFreeze(worker: Worker): Int32Array {
  const frozen = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  worker.postMessage({ kind: 'freeze', frozen } satisfies WorkerCommand);
  return frozen;
}
