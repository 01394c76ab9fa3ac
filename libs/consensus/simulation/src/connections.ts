import { detectStop, type PortState } from '@env-cli/replica';

import { Violation } from './checks.ts';
import type { Network } from './network.ts';
import type { Random } from './random.ts';
import type { SimulatedMember } from './simulated-member.ts';
import type { Timeline } from './timeline.ts';

interface ConnectedCluster {
  readonly timeline: Timeline;
  readonly network: Network;
  readonly members: readonly SimulatedMember[];
  readonly electionMs: number;
}

interface Closure {
  readonly mayHaveProxy: boolean;
  /** The result of a probe before the members connect again. */
  readonly port: PortState;
}

/** The reasons why the connections of a running member close. */
const closures = {
  reset: { mayHaveProxy: false, port: 'silent' },
  'too many open files': { mayHaveProxy: false, port: 'closed' },
  'proxy that restarts': { mayHaveProxy: true, port: 'refused' },
  'proxy that accepts and closes': { mayHaveProxy: true, port: 'closed' },
  // A peer cannot distinguish this from a stopped process.
  'rejecting firewall': { mayHaveProxy: false, port: 'refused' },
} as const satisfies Record<string, Closure>;

type Cause = keyof typeof closures;

/** The causes after which no peer may consider the member stopped. */
export const harmlessCauses: readonly Cause[] = (Object.keys(closures) as Cause[]).filter(
  (cause) => cause !== 'rejecting firewall',
);

/** Members connect again within this number of election timeouts. */
const brokenElectionsMax = 0.3;
/** The probability that a probe arrives before a crashed process has closed its listener. */
const earlyProbeProbability = 0.2;

/** Closes connections between members, and runs the detection of stopped processes at their other ends. */
export class Connections {
  readonly #context: ConnectedCluster;
  #wrongReport: string | null = null;

  constructor(context: ConnectedCluster) {
    this.#context = context;
  }

  /** The operating system closes the connections of a crashed process. */
  crashed(member: SimulatedMember, random: Random): void {
    const { timeline, network, members } = this.#context;
    for (const peer of this.#connectedTo(member, members)) {
      const states: PortState[] = random.chance(earlyProbeProbability) ? ['closed'] : [];
      // The end of a stream follows its messages, except those that a fault delays.
      timeline.after(network.conditions.delayMsMax + network.delayMs(), 'delivery', () =>
        detectStop({
          mayHaveProxy: false,
          isConnected: () => false,
          probe: (done) => this.#afterRoundTrip(() => done(states.pop() ?? 'refused')),
          stopped: () => peer.peerStopped(member.id),
        }),
      );
    }
  }

  /** Closes the connections between a running member and `peers` for a short time. Returns false if there are none. */
  break(member: SimulatedMember, peers: readonly SimulatedMember[], cause: Cause, random: Random): boolean {
    const { timeline, network, electionMs } = this.#context;
    const { mayHaveProxy, port } = closures[cause];
    const connected = this.#connectedTo(member, peers);
    for (const peer of connected) {
      network.cut(member.id, peer.id);
      network.cut(peer.id, member.id);
      timeline.after(random.span(0, brokenElectionsMax) * electionMs, 'fault', () => network.reconnect(member.id, peer.id));
      detectStop({
        mayHaveProxy,
        isConnected: () => network.connected(member.id, peer.id),
        probe: (done) => this.#afterRoundTrip(() => done(port)),
        stopped: () => {
          if (harmlessCauses.includes(cause)) this.#wrongReport ??= `member ${peer.id} reports member ${member.id} (${cause})`;
          peer.peerStopped(member.id);
        },
      });
    }
    return connected.length > 0;
  }

  /** Throws if a broken connection has counted as a stopped process. */
  check(): void {
    if (this.#wrongReport !== null) throw new Violation('a running member is not reported as stopped', this.#wrongReport);
  }

  #connectedTo({ id }: SimulatedMember, peers: readonly SimulatedMember[]): SimulatedMember[] {
    const { network } = this.#context;
    return peers.filter((peer) => peer.id !== id && network.connected(id, peer.id) && network.connected(peer.id, id));
  }

  #afterRoundTrip(happen: () => void): void {
    const { timeline, network } = this.#context;
    timeline.after(network.delayMs() + network.delayMs(), 'delivery', happen);
  }
}
