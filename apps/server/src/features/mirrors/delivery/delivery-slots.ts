/** The number of deliveries that a member runs at the same time. */
export interface DeliverySlots {
  readonly count: number;
  /** Why there are fewer than configured, and what to do. Null if there are not. */
  readonly shortage: string | null;
}

/**
 * Each delivery can need a connection, and a member that cannot open its next log file must stop.
 * Deliveries therefore get half of the open files, or a quarter with the HTTP API, whose clients need more connections.
 */
export function deliverySlotsOf(member: {
  readonly deliveriesMax: number;
  readonly openFilesMax: number;
  readonly hasHttpApi: boolean;
}): DeliverySlots {
  const { deliveriesMax, openFilesMax, hasHttpApi } = member;
  const filesPerSlot = hasHttpApi ? 4 : 2;
  const count = Math.floor(openFilesMax / filesPerSlot);
  if (count >= deliveriesMax) return { count: deliveriesMax, shortage: null };
  const shortage =
    `the leader runs only ${count} deliveries at a time, because it can open only ${openFilesMax} files: ` +
    `for ${deliveriesMax} (mirrors.deliveries_max), raise the limit of the members to ${deliveriesMax * filesPerSlot} (ulimit -n)`;
  return { count, shortage };
}
