import { type Timestamp, timestampDate } from '@bufbuild/protobuf/wkt';
import type { ObjectDrift as WireDrift } from '@env-cli/wire';

/** An object of a mirror that another program has changed or deleted. */
export interface ObjectDrift {
  /** Its name at the target. Empty without the right `mirror`. */
  readonly key: string;
  /** The first 100 variables that differed. Empty if something else differed, such as the format. */
  readonly variables: readonly string[];
  readonly deleted: boolean;
  /** False: the policy keeps the change. */
  readonly repaired: boolean;
  /** The time of the repair, or of the first report. */
  readonly time: Date;
}

export function driftOf({ key, variables, deleted, repaired, time }: WireDrift): ObjectDrift {
  return { key, variables, deleted, repaired, time: dateOf(time) };
}

export function dateOf(time: Timestamp | undefined): Date {
  return time === undefined ? new Date(0) : timestampDate(time);
}
