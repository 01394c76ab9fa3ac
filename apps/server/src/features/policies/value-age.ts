import { type Timestamp, timestampFromMs } from '@bufbuild/protobuf/wkt';
import { partsOf, type StateProgress } from '@env-cli/keyspace';
import { storedOrigin } from '@env-cli/regions';
import { FindingKind } from '@env-cli/wire';

import { PageWork } from '../../calls/reads/page-work.ts';
import { type StoredVariable, timeMsOf, type ValueHistory, type ValueStart } from '../../calls/reads/value-history.ts';

/** A finding without its place. */
export interface Problem {
  readonly kind: FindingKind;
  readonly problem: string;
  readonly expireTime?: Timestamp;
}

/** When a value was written. The times are equal if the history is complete. */
interface WriteTime {
  readonly earliestMs: number;
  readonly latestMs: number;
}

const dayMs = 86_400_000;
const warningMs = 14 * dayMs;
const units = [
  ['day', dayMs],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1_000],
] as const;

/** A template is as old as its oldest secret part. Without one, it is as old as its text. */
export function writeTimeOf(history: ValueHistory, stored: StoredVariable, progress: StateProgress): WriteTime {
  const secrets = partsOf(stored.variable).filter(({ secret, details }) => secret && !details?.template);
  const limit = new PageWork();
  const times = (secrets.length > 0 ? secrets : [stored.variable]).map((part) => {
    const original = history.originalOf(stored, part);
    if (original !== null) return timeOfStart(history, history.firstStartOf(original, limit), progress);
    return { ...timeOfStart(history, { ...stored, change: history.changeOf(stored), isFirst: false }, progress), earliestMs: 0 };
  });
  return {
    earliestMs: Math.min(...times.map(({ earliestMs }) => earliestMs)),
    latestMs: Math.min(...times.map(({ latestMs }) => latestMs)),
  };
}

function timeOfStart(
  history: ValueHistory,
  { environment, variable, change, isFirst }: ValueStart,
  progress: StateProgress,
): WriteTime {
  if (change !== null) {
    // The copy in another region can begin long after the write.
    const isCopied = change.kind === 'created' && storedOrigin(change.propertiesAfter) !== null;
    return { earliestMs: isFirst && !isCopied ? timeMsOf(change) : 0, latestMs: timeMsOf(change) };
  }
  const oldest = history.environmentAt(environment, progress.floor);
  if (oldest === null) return { earliestMs: 0, latestMs: progress.peopleTimeMs };
  const isOwn = (variable.details?.origin || environment) === environment && storedOrigin(oldest.properties) === null;
  return {
    earliestMs: isOwn ? oldest.createTimeMs : 0,
    latestMs: variable.changedRevision === oldest.createRevision ? oldest.createTimeMs : oldest.modifyTimeMs,
  };
}

export function problemOfAge(
  { earliestMs, latestMs }: WriteTime,
  { maxAgeMs, nowMs }: { readonly maxAgeMs: number; readonly nowMs: number },
): Problem | null {
  const problem = `is ${earliestMs < latestMs ? 'at least ' : ''}${spanOf(nowMs - latestMs)} old, and the limit is ${spanOf(maxAgeMs)}`;
  const endMs = latestMs + maxAgeMs;
  if (endMs <= nowMs + warningMs)
    return { kind: endMs <= nowMs ? FindingKind.OLD : FindingKind.EXPIRING, problem, expireTime: timestampFromMs(endMs) };
  return earliestMs + maxAgeMs <= nowMs
    ? { kind: FindingKind.AGE_UNKNOWN, problem: `${problem}; the history is too short to decide` }
    : null;
}

export function problemOfExpiry(expireMs: number, nowMs: number): Problem | null {
  if (expireMs > nowMs + warningMs) return null;
  const expireTime = timestampFromMs(expireMs);
  return expireMs <= nowMs
    ? { kind: FindingKind.EXPIRED, problem: `expired ${spanOf(nowMs - expireMs)} ago`, expireTime }
    : { kind: FindingKind.EXPIRING, problem: `expires in ${spanOf(expireMs - nowMs)}`, expireTime };
}

/** Rounds down, such as `90 days` or `36 hours`. */
function spanOf(ms: number): string {
  const [unit, unitMs] = units.find(([, each]) => ms === each || ms >= 2 * each) ?? units[3];
  const count = Math.max(0, Math.floor(ms / unitMs));
  return `${count} ${unit}${count === 1 ? '' : 's'}`;
}
