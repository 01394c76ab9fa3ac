import { durationMs } from '@bufbuild/protobuf/wkt';
import type { MirrorRun, MirrorsForecastResponse } from '@env-cli/wire';

import type { CallOptions } from '../calls/options.ts';
import { numberOf } from '../encoding/numbers.ts';
import { EnvCliError } from '../errors/error.ts';
import type { MirrorDefinition } from './mirror.ts';

/** The arguments of `create`, `update` or `delete`. */
export type MirrorChange =
  | { readonly kind: 'create' | 'update'; readonly definition: MirrorDefinition }
  | { readonly kind: 'delete'; readonly name: string; readonly release?: boolean };

/** The progress of work that reads a whole target. */
export interface MirrorProgress {
  /** Whether the work has ended. If the last result is not done, the target has not responded within the timeout. */
  readonly done: boolean;
  /** Number of environments that were compared. */
  readonly comparedCount: number;
  /** Why some or all environments were left out. Empty if none was. Never contains a value. */
  readonly problem: string;
}

/** What a change would do in the compared environments, including pending deliveries and the next scan. */
export interface MirrorForecast extends MirrorProgress {
  /** Number of environments to compare. */
  readonly environmentCount: number;
  /** Numbers of objects. `adopt` only adds the stamp of the mirror, and `release` only removes it. */
  readonly objects: Readonly<Record<'create' | 'change' | 'adopt' | 'block' | 'release' | 'delete', number>>;
  /** Number of old versions that are destroyed, in objects that stay. */
  readonly destroyVersionCount: number;
  /** The first five blocked objects with their reasons. */
  readonly blockReasons: readonly string[];
  /** Whether the deletions exceed the delete brake. */
  readonly braked: boolean;
  /** Sentences about replaced values of other programs, and about what the mirror cannot check. Absent if there are none. */
  readonly notes?: readonly string[];
}

export interface MirrorRepairOptions extends CallOptions {
  /** Defaults to all. */
  readonly environments?: readonly string[];
  /** Whether to overwrite drift, whatever the policy of the mirror is. Needs the rights of `update`. Defaults to false. */
  readonly overwrite?: boolean;
}

export interface MirrorRepair extends MirrorProgress {
  /** By the clock of the leader, like the times of drift in `status`. */
  readonly startTime: Date;
  /** The first 1,000 objects that the mirror has deleted meanwhile. Absent if there are none. */
  readonly deleted?: readonly { readonly environment: string; readonly key: string }[];
}

/** Repeats a call until its run is done, or has made no progress for `stalledMsMax`. */
export async function* responsesOfRun<Response extends { readonly run?: MirrorRun | undefined }>(
  call: (runId: string) => Promise<Response>,
  stalledMsMax: number,
): AsyncGenerator<readonly [MirrorRun, Response]> {
  for (let runId = ''; ;) {
    const response = await call(runId);
    const { run } = response;
    if (run === undefined) throw new EnvCliError({ reason: 'MALFORMED_ANSWER', message: 'the response contains no run' });
    yield [run, response];
    if (run.done || (run.stalled !== undefined && durationMs(run.stalled) >= stalledMsMax)) return;
    runId = run.id;
  }
}

export function progressOf({ done, comparedCount, problem }: MirrorRun): MirrorProgress {
  return { done, comparedCount: numberOf(comparedCount), problem };
}

export function forecastOf(run: MirrorRun, response: MirrorsForecastResponse): MirrorForecast {
  return {
    ...progressOf(run),
    environmentCount: numberOf(response.environmentCount),
    objects: {
      create: numberOf(response.createCount),
      change: numberOf(response.changeCount),
      adopt: numberOf(response.adoptCount),
      block: numberOf(response.blockCount),
      release: numberOf(response.releaseCount),
      delete: numberOf(response.deleteCount),
    },
    destroyVersionCount: numberOf(response.destroyVersionCount),
    blockReasons: response.blockReasons,
    braked: response.braked,
    ...(response.notes.length > 0 && { notes: response.notes }),
  };
}
