import type { Effect } from '../interface.ts';
import type { MemberId } from '../entry.ts';
import type { PeerMessage } from '../message.ts';
import type { State, TestMemberOptions } from './test-member.ts';
import { configurationOf, TestMember } from './test-member.ts';

export interface Packet {
  readonly from: MemberId;
  readonly to: MemberId;
  readonly message: PeerMessage;
  /** The content that follows a `snapshot` header. */
  readonly snapshot?: State;
}

/** Members and the links between them. Tests advance time, deliver messages and cut links explicitly. */
export class TestCluster {
  readonly members = new Map<MemberId, TestMember>();
  /** Packets in flight, oldest first. */
  wire: Packet[] = [];
  /** Called when a packet arrives. */
  onArrival: (packet: Packet) => void = () => {};
  #isCut: (from: MemberId, to: MemberId) => boolean = () => false;
  /** Received snapshots that are not installed. */
  #arrived = new Map<MemberId, Packet>();

  constructor(ids: readonly MemberId[], options: (id: MemberId) => TestMemberOptions = () => ({})) {
    for (const id of ids) this.members.set(id, new TestMember({ configuration: configurationOf(ids), ...options(id), id }));
  }

  at(id: MemberId): TestMember {
    return this.members.get(id)!;
  }

  /** Cuts the links for which `isCut` returns true, and drops their packets. */
  cut(isCut: (from: MemberId, to: MemberId) => boolean): void {
    this.#isCut = isCut;
    this.collect();
    for (const packet of this.wire.filter(({ from, to }) => isCut(from, to))) this.lose(packet);
  }

  cutOff(...ids: MemberId[]): void {
    this.cut((from, to) => ids.includes(from) !== ids.includes(to));
  }

  heal(): void {
    this.#isCut = () => false;
  }

  /** Collects the messages and the snapshot effects of all members. */
  collect(): void {
    for (const member of this.members.values()) {
      for (const kind of ['send-snapshot', 'install-snapshot', 'discard-snapshot'] as const) {
        for (const effect of member.takeEffects(kind)) this.#onSnapshotEffect(member, effect);
      }
      for (const { to, message } of member.takeOutbox()) this.#post({ from: member.id, to, message });
    }
  }

  /** Drops a packet. The sender of a snapshot is notified. */
  lose(packet: Packet): void {
    this.wire = this.wire.filter((other) => other !== packet);
    if (packet.message.kind !== 'snapshot') return;
    this.at(packet.from).step({ kind: 'snapshot-failed', to: packet.to, term: packet.message.term });
  }

  /** Delivers the packet at position `at`, by default the oldest. */
  deliverOne(at = 0): void {
    const [packet] = this.wire.splice(at, 1);
    if (packet === undefined) return;
    this.onArrival(packet);
    if (packet.snapshot !== undefined) this.#arrived.set(packet.to, packet);
    this.members.get(packet.to)?.receive(packet.from, packet.message);
    this.collect();
  }

  /** Delivers all packets for which `isDelivered` returns true, until none is left. */
  deliver(isDelivered: (packet: Packet) => boolean = () => true): void {
    this.collect();
    for (let count = 0; ; count++) {
      const at = this.wire.findIndex(isDelivered);
      if (at < 0) return;
      if (count > 100_000) throw new Error('the members do not stop sending messages');
      this.deliverOne(at);
    }
  }

  /** Advances time for all members that can reach this one, until it is the leader and they follow it. */
  elect(id: MemberId): void {
    const member = this.at(id);
    const isOurs = (one: MemberId) => one === id || !this.#isCut(id, one);
    for (let i = 0; i < 40 && member.status.role !== 'leader'; i++) {
      for (const one of this.members.values()) if (isOurs(one.id)) one.tick();
      // Only this member may campaign.
      this.collect();
      this.wire = this.wire.filter(({ from, message }) => message.kind !== 'pre-vote-request' || from === id || !isOurs(from));
      this.deliver(({ from, to }) => isOurs(from) && isOurs(to));
    }
    if (member.status.role !== 'leader') throw new Error(`member ${id} was not elected`);
  }

  leader(): TestMember | undefined {
    return [...this.members.values()]
      .filter((one) => one.status.role === 'leader')
      .toSorted((a, b) => b.status.term - a.status.term)[0];
  }

  /** Installs a received snapshot on a member with `holdInstall`. */
  install(id: MemberId): void {
    const packet = this.#arrived.get(id);
    if (packet?.snapshot === undefined) throw new Error(`no snapshot waits at ${id}`);
    this.at(id).install(packet.snapshot);
    this.#reportSnapshot(packet);
    this.collect();
  }

  #onSnapshotEffect(member: TestMember, effect: Effect): void {
    if (effect.kind === 'send-snapshot') {
      const { index, term } = member.state;
      const header = { kind: 'snapshot', term: effect.term, index, indexTerm: term } as const;
      const snapshot = { ...member.state, applied: [...member.state.applied] };
      const packet = { from: member.id, to: effect.to, message: header, snapshot };
      if (!this.#post(packet)) member.step({ kind: 'snapshot-failed', to: effect.to, term: effect.term });
    } else if (effect.kind === 'install-snapshot') {
      if (!member.holdInstall) this.install(member.id);
    } else if (effect.kind === 'discard-snapshot') {
      const packet = this.#arrived.get(member.id);
      if (packet !== undefined) this.#reportSnapshot(packet);
    }
  }

  #reportSnapshot({ from, to, message }: Packet): void {
    if (message.kind !== 'snapshot') return;
    this.at(from).step({ kind: 'snapshot-sent', to, term: message.term, index: message.index });
  }

  #post(packet: Packet): boolean {
    if (this.#isCut(packet.from, packet.to)) return false;
    this.wire.push(packet);
    return true;
  }
}
