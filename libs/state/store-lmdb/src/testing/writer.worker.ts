// Applies entries until it is killed: node writer.worker.ts <data directory>. Prints its progress, which the test verifies later:
// `opened n`, `applied n`, `checkpointed n`, `failed code`.
import { writeSync } from 'node:fs';

import type { Store } from '../store.ts';
import { applyEntry, openTestState } from './fixture.ts';

const store = await openTestState(process.argv[2] ?? '', { onFailure: (failure) => print(`failed ${failure.code}`) });
let index = store.opened.appliedIndex;
print(`opened ${index}`);

try {
  await run(store);
} catch (error) {
  print(`stopped ${String(error)}`);
  await store.abandon();
}

async function run(to: Store): Promise<void> {
  for (let round = 0; ; round++) {
    for (let i = 0; i < 5; i++) {
      index++;
      to.transact((tables) => applyEntry(tables, index));
    }
    print(`applied ${index}`);
    if (to.checkpointDue(round * 100)) to.checkpoint(round * 100, (appliedIndex) => print(`checkpointed ${appliedIndex}`));
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
  }
}

/** Synchronous, so that each line is written before a `kill -9`. */
function print(text: string): void {
  writeSync(1, `${text}\n`);
}
