// For `node --import`. At each SIGUSR2, the main thread prints the bytes that collections of the young generation have moved
// to the old one since the last signal. It then runs a full collection.
import { GCProfiler, type HeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { isMainThread } from 'node:worker_threads';

function oldBytesOf({ heapSpaceStatistics }: { readonly heapSpaceStatistics: readonly HeapSpaceStatistics[] }): number {
  return heapSpaceStatistics.find(({ spaceName }) => spaceName === 'old_space')!.spaceUsedSize;
}

if (isMainThread) {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  let profiler: GCProfiler | undefined;
  process.on('SIGUSR2', () => {
    const promotedBytes = (profiler?.stop().statistics ?? [])
      .filter(({ gcType }) => gcType === 'Scavenge')
      .reduce((sum, { beforeGC, afterGC }) => sum + oldBytesOf(afterGC) - oldBytesOf(beforeGC), 0);
    collect();
    profiler = new GCProfiler();
    profiler.start();
    process.stdout.write(`promoted bytes: ${promotedBytes}\n`);
  });
}
