// Locks a data directory until it is killed: node locker.worker.ts <data directory>. Also runs as a thread.
import { writeSync } from 'node:fs';
import { parentPort } from 'node:worker_threads';

import { DataDirectory } from '../data-directory.ts';
import { DataDirectoryRefused } from '../data-directory-refused.ts';

try {
  DataDirectory.open(process.argv[2] ?? '', { bootstrapped: false });
  print('taken');
  process.stdin.resume();
} catch (error) {
  print(error instanceof DataDirectoryRefused ? error.code : String(error));
}

function print(text: string): void {
  if (parentPort === null) writeSync(1, `${text}\n`);
  else parentPort.postMessage(text);
}
