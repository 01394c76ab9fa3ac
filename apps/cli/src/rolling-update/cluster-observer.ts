import type { Client, ClusterStatus, MemberInfo } from '@env-cli/client';
import type { RollMember } from '@env-cli/operating';

/** Time limits for a response. The second one must be shorter than a restart. */
const timeoutMs = { member: 2000, alone: 300 } as const;

type KnownMember = Pick<MemberInfo, 'memberId' | 'apiAddress' | 'role'>;

/** Asks each member at its own address, so that it does not matter which member `--endpoint` names. */
export class ClusterObserver {
  readonly #connect: (address: string) => Promise<Client>;
  readonly #clients = new Map<string, Promise<Client>>();
  #members: readonly KnownMember[];

  constructor(members: readonly KnownMember[], connect: (address: string) => Promise<Client>) {
    this.#members = members;
    this.#connect = connect;
  }

  /** The members as the leader sees them. Empty without a leader. */
  async survey(): Promise<readonly RollMember[]> {
    let statuses = await this.#statuses();
    // The folder of a cluster can lack the leader. A follower knows its address.
    const guide = statuses.find(({ leaderId }) => leaderId !== 0 && this.#member(leaderId) === undefined);
    if (guide !== undefined) {
      this.#members = (await this.#listOf(this.#member(guide.memberId))) ?? this.#members;
      statuses = await this.#statuses();
    }
    const [leader] = statuses.filter(({ role }) => role === 'leader').toSorted((a, b) => b.term - a.term);
    const members = await this.#listOf(this.#member(leader?.memberId));
    if (members === null) return [];
    this.#members = members;
    const alarms = statuses.flatMap((status) => status.alarms);
    return members.map(({ memberId, role, connected }) => ({
      memberId,
      role,
      connected,
      appliedIndex: statuses.find((status) => status.memberId === memberId)?.appliedIndex ?? null,
      alarms: alarms.filter((alarm) => alarm.memberId === memberId || alarm.memberId === 0).map(({ kind }) => kind),
    }));
  }

  /** A peer must confirm it, because a failed call can also be a fault of this machine. */
  async isDown(id: number): Promise<boolean> {
    const peers = this.#members.filter(({ memberId }) => memberId !== id);
    if (peers.length === 0) return (await this.#statusOf(this.#members[0]!, timeoutMs.alone)) === null;
    const members = await this.#listOf(peers.find(({ role }) => role === 'leader') ?? peers[0]);
    return members?.find(({ memberId }) => memberId === id)?.connected === false;
  }

  async close(): Promise<void> {
    for (const client of this.#clients.values()) await (await client).close();
  }

  #member(id: number | undefined): KnownMember | undefined {
    return this.#members.find(({ memberId }) => memberId === id);
  }

  async #statuses(): Promise<ClusterStatus[]> {
    return (await Promise.all(this.#members.map((member) => this.#statusOf(member)))).filter((each) => each !== null);
  }

  #statusOf(member: KnownMember, limitMs: number = timeoutMs.member): Promise<ClusterStatus | null> {
    return this.#ask(member, ({ cluster }) => cluster.status({ timeoutMs: limitMs }));
  }

  #listOf(member: KnownMember | undefined): Promise<readonly MemberInfo[] | null> {
    return this.#ask(member, async ({ cluster }) => (await cluster.members({ timeoutMs: timeoutMs.member })).members);
  }

  async #ask<T>(member: KnownMember | undefined, call: (client: Client) => Promise<T>): Promise<T | null> {
    if (member === undefined || member.apiAddress === '') return null;
    const client = this.#clients.get(member.apiAddress) ?? this.#connect(member.apiAddress);
    this.#clients.set(member.apiAddress, client);
    return await call(await client).catch(() => null);
  }
}
