/**
 * Clients of one thread that start to connect in one turn of the event loop. A handshake needs milliseconds of processor time. If
 * hundreds of clients connected in one turn, the pings of the connected ones would time out, and these would connect again.
 */
const startsInTurnMax = 4;

const waiting: (() => void)[] = [];
let started = 0;

/** Returns null if a client can connect now. Otherwise resolves in its turn. */
export function turnToConnect(): Promise<void> | null {
  if (started === startsInTurnMax) return new Promise((resolve) => waiting.push(resolve));
  if (started++ === 0) setImmediate(nextTurn);
  return null;
}

function nextTurn(): void {
  const starting = waiting.splice(0, startsInTurnMax);
  started = starting.length;
  if (started > 0) setImmediate(nextTurn);
  for (const start of starting) start();
}
