import { createConnection } from 'node:net';

import type { Member } from '../../member/member.ts';

const checkIntervalMs = 1_000;
/** Time limit for a connection to another member, and for the transfer. */
const limitMs = 2_000;

/**
 * Transfers leadership away from a member that waits for the master key. Otherwise mirrors would wait too. Only a member that has
 * its keys accepts connections of clients, so leadership never goes from one waiting member to another.
 */
export class LeadershipTransfer {
  readonly #member: Member;
  #timer: NodeJS.Timeout | undefined;

  constructor(member: Member) {
    this.#member = member;
  }

  /** Starts to check whether this member is the leader. */
  begin(): void {
    this.#timer ??= setInterval(() => void this.#check(), checkIntervalMs);
  }

  end(): void {
    clearInterval(this.#timer);
  }

  async #check(): Promise<void> {
    const { role, memberId, members } = this.#member.view();
    if (role !== 'leader') return;
    const others = members.filter((other) => other.voter && other.connected && other.memberId !== memberId);
    const ready = await Promise.all(others.map(({ apiAddress }) => acceptsConnections(apiAddress)));
    const to = others.find((_other, place) => ready[place])?.memberId;
    if (to === undefined) return;
    // If the transfer fails, the next check tries again.
    await this.#member.request({ kind: 'transfer', to }, performance.now() + limitMs).catch(() => undefined);
  }
}

/** Whether the API of a member listens, which shows that the member has its keys. */
export function acceptsConnections(address: string | null): Promise<boolean> {
  if (address === null) return Promise.resolve(false);
  const { hostname, port } = new URL(`tcp://${address}`);
  return new Promise((resolve) => {
    const socket = createConnection({ host: hostname.replaceAll(/[[\]]/g, ''), port: Number(port), timeout: limitMs });
    const end = (result: boolean): void => {
      socket.destroy();
      resolve(result);
    };
    socket.on('connect', () => end(true));
    socket.on('error', () => end(false));
    socket.on('timeout', () => end(false));
  });
}
