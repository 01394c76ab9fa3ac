import { LogFile } from '@env-cli/log-file';
import type { Entry, Index } from '@env-cli/raft';
import { logOptions } from './log-options.ts';
import { dataOf, type LogModel } from './log-scenario.ts';

/**
 * Compares the log in a directory with the models. The log must match the state after one of the requests, and it must include
 * all acknowledged requests. Returns null if it does.
 */
export async function findLogProblem(
  image: string,
  models: readonly LogModel[],
  { stored, requested }: { stored: number; requested: number },
): Promise<string | null> {
  let log: LogFile;
  try {
    log = await LogFile.open({
      ...logOptions(image),
      createIfEmpty: false,
      onFailure: (failure) => {
        throw failure;
      },
    });
  } catch (error) {
    return String(error);
  }
  try {
    const { hardState, lastIndex, previous } = log.contents;
    const entries = await allEntries(log);
    const damaged = entries.find(({ index, term, data }) => Buffer.compare(data, dataOf(index, term)) !== 0);
    if (damaged !== undefined) return `entry ${damaged.index} of term ${damaged.term} has other data`;
    const fits = models.slice(stored, requested + 1).some((model) => {
      const held = [...model.terms].filter(([index]) => index > previous.index);
      return (
        lastIndex === model.lastIndex &&
        hardState.term === model.hardState.term &&
        hardState.votedFor === model.hardState.votedFor &&
        previous.index <= model.released &&
        held.length === entries.length &&
        entries.every(({ index, term }) => model.terms.get(index) === term)
      );
    });
    return fits ? null : `found ${JSON.stringify(log.contents)} and ${entries.length} entries`;
  } finally {
    await log.close();
  }
}

async function allEntries(log: LogFile): Promise<Entry[]> {
  const all: Entry[] = [];
  for (let from = log.contents.previous.index + 1; from <= log.contents.lastIndex; from += 0) {
    const some = await new Promise<Entry[]>((resolve) => {
      log.read(from as Index, (log.contents.lastIndex + 1) as Index, 2 ** 20, resolve);
    });
    if (some.length === 0) break;
    all.push(...some);
    from += some.length;
  }
  return all;
}
