import { expect, test } from '@jest/globals';

import { ChildProgram } from './testing/child-program.ts';
import { differenceAfter, openTestState } from './testing/fixture.ts';
import { temporaryDirectory } from './testing/temporary.ts';

const writer = new URL('testing/writer.worker.ts', import.meta.url);

test('after repeated kills at any moment, the state opens at the last reported checkpoint or later', async () => {
  const directory = temporaryDirectory();
  let checkpointed = 0;
  for (const lines of [1, 40, 90, 7, 130]) {
    const child = new ChildProgram(writer, [directory]);
    let applied = 0;
    for (let i = 0; i < lines; i++) {
      const [what, index] = (await child.line())!.split(' ');
      if (what === 'checkpointed') checkpointed = Number(index);
      if (what === 'applied') applied = Number(index);
    }
    await child.kill();
    // Include the lines that the process printed after the last one that was read.
    for (let line = await child.line(); line !== null; line = await child.line()) {
      if (line.startsWith('checkpointed')) checkpointed = Number(line.split(' ')[1]);
    }

    const store = await openTestState(directory);
    expect(store.opened.appliedIndex).toBeGreaterThanOrEqual(checkpointed);
    expect(applied === 0 || store.recovered).toBe(true);
    expect(store.snapshot((tables) => differenceAfter(tables, store.opened.appliedIndex))).toBeNull();
    await store.abandon();
  }
  expect(checkpointed).toBeGreaterThan(0);
});

test('a full disk stops the store within a transaction, and the state opens at its checkpoint', async () => {
  const directory = temporaryDirectory();
  await (await openTestState(directory)).stop();
  // The limit on files is in the middle of a page (in blocks of 512 bytes). A commit then fails as on a full disk: with a short
  // write, which LMDB reports as EIO.
  const child = new ChildProgram(writer, [directory], `trap '' XFSZ; ulimit -f 1025; exec "$@"`);
  const output: string[] = [];
  for (let line = await child.line(); line !== null; line = await child.line()) output.push(line);
  expect(output).toContain('failed io-error');
  expect(output.at(-1)).toMatch(
    /^stopped StoreFailed: A transaction failed at .*data\.mdb: Input\/output error\. The member stops/,
  );
  const checkpointed = output.filter((line) => line.startsWith('checkpointed')).at(-1) ?? 'checkpointed 0';

  const store = await openTestState(directory);
  expect(`checkpointed ${store.opened.appliedIndex}`).toBe(checkpointed);
  expect(store.snapshot((tables) => differenceAfter(tables, store.opened.appliedIndex))).toBeNull();
  await store.abandon();
});
