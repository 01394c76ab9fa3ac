import { type CommandBody, memberIdStepMax, membersMax } from '@env-cli/environments';
import { type MemberIdentity, readRoster, type Roster } from '@env-cli/keyspace';
import { endedSurvival, type LocatedMember, loseRedundancyConfirmation } from '@env-cli/operating';
import type { MemberId, MembershipChange } from '@env-cli/raft';
import type { MemberLocation } from '@env-cli/replica';
import { equalBytes, unreachable } from '@env-cli/support';
import { Inject, Injectable } from '@nestjs/common';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { type ApiRefusal, Refused } from '../../calls/errors/refusal.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { defaultNamespace } from '../../calls/requests/requested-names.ts';
import { requireAnnouncedKey } from '../../calls/secrets/announced-keys.ts';
import { readLocalKeyring } from '../../calls/secrets/keyring-proposals.ts';
import { Writes } from '../../calls/writes/writes.ts';
import { MEMBER, type Member, MemberUnavailable, type MemberView } from '../../member/member.ts';
import { loseQuorumConfirmation } from '../../member/membership/change-check.ts';
import type { MemberReply, MemberRequestRefusal } from '../../member/membership/member-requests.ts';
import { confirmedRead, noLeaderMessage } from './confirmed-read.ts';
import { OPTIONS, type OptionValues } from '../../base/options/table.ts';

/** A member to add. */
export interface NewMember {
  /** Must be higher than every id that was ever used. */
  readonly memberId: number;
  /** The peer address, as host:port. */
  readonly address: string;
  /** Whether it stays a learner until it is promoted. */
  readonly learner: boolean;
  /** The voter that is removed when this member becomes a voter; or null. */
  readonly replaces: number | null;
}

/** The members to add and to remove in one change. */
export interface MembersChange {
  readonly add: readonly NewMember[];
  readonly remove: readonly number[];
  /** With `lose the quorum`, the change is made even if too few voters are connected afterwards. See also `lose redundancy`. */
  readonly force: string;
}

/** What a new member reports about itself. */
interface Greeting {
  readonly diskId: Uint8Array;
  readonly location: MemberLocation | null;
}

/** Timeout in milliseconds for the hello of a new member. */
const helloTimeoutMs = 3_000;

/** `host:port`, with brackets around an IPv6 address. The host name is resolved when members connect to it. */
const peerAddressPattern = /^(?:\[[^\]\s]+\]|[^\s:/]+):(\d{1,5})$/;

/** Interval in milliseconds at which the view is checked for a new leader. */
const leaderPollMs = 20;

/**
 * Changes the members of the cluster, as the leader.
 *
 * Each change has two steps: one for the member list in the state, with disks and addresses, and one for the Raft configuration.
 * A member is added to the list before the configuration, and removed from the configuration before the list. If a call is
 * interrupted between the steps, a repeated call completes it.
 */
@Injectable()
export class Membership {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Writes) private readonly writes: Writes,
    @Inject(OPTIONS) private readonly options: OptionValues,
  ) {}

  /**
   * Adds and removes members in one change.
   *
   * If this leader is one of the removed members, it transfers leadership and returns the API address of the new leader, which
   * must execute the change. Otherwise it returns null. Throws {@link Refused} and `MemberUnavailable`.
   */
  async change(context: CallContext, { add, remove, force }: MembersChange): Promise<string | null> {
    if (add.length > 0 && this.options['server.standalone']) {
      const problem = 'a standalone member runs alone. docs/install/growing.md describes the move to three machines';
      throw new Refused({ code: 'member-role', problem });
    }
    if (add.length > 0 && !this.options['distributed.enabled']) {
      const problem = 'this member runs alone. To add members, restart it with distributed.enabled = true';
      throw new Refused({ code: 'member-role', problem });
    }
    const view = this.member.view();
    const roster = await this.#roster(context);
    for (const { memberId, replaces } of add) {
      if (roster.members.some((known) => known.memberId === memberId)) refuseReplaced(memberId, roster.replacements);
      if (replaces !== null && !isAlreadyReplaced({ memberId, replaces }, roster))
        refuseReplacing(replaces, roster.replacements, view);
    }
    refuseInvalidChange(roster, add, remove);
    const staying = view.members.filter(({ voter, memberId }) => voter && !remove.includes(memberId));
    if (staying.length === 0) throw new Refused(apiRefusalOf({ code: 'no-voter-left' }));
    const forced = force === loseQuorumConfirmation;
    if (remove.length > 0 && !forced) refuseLosingQuorum(staying, remove);
    // Contact all new members before the first one is added. If one does not respond, nothing is changed.
    const identities = await Promise.all(add.map((member) => this.#identityOf(context, roster, member)));
    refuseSharedDisks(identities);
    const added = identities.map((one) => ({ ...one, voter: false, isJoining: !one.learner, connected: true }));
    // A repeated call names members that are already in the configuration.
    const kept = view.members.filter(({ memberId, takesPart }) => takesPart && !remove.includes(memberId));
    refuseLosingRedundancy(
      view,
      [...kept, ...added.filter((one) => !kept.some(({ memberId }) => memberId === one.memberId))],
      force,
    );
    if (remove.includes(view.memberId)) return await this.#transferAway(context, remove, staying);
    for (const { replaces, memberId, address, diskId } of identities.toSorted((a, b) => a.memberId - b.memberId)) {
      const member = { memberId, address, diskId };
      const body: CommandBody = replaces === null ? { kind: 'add-member', member } : { kind: 'replace-member', member, replaces };
      await this.#propose(context, body);
    }
    await this.#changeConfiguration(
      context,
      [
        ...add.map(({ memberId, learner }) => {
          return { kind: 'add', member: memberId as MemberId, as: learner ? 'learner' : 'joining' } as const;
        }),
        ...remove.map((memberId) => ({ kind: 'remove', member: memberId as MemberId }) as const),
      ],
      forced,
    );
    for (const memberId of remove) await this.#propose(context, { kind: 'remove-member', memberId });
    return null;
  }

  /** Makes a learner a voter. If it replaces a member, that one is removed in the same change. */
  async promote(context: CallContext, memberId: number, force: string): Promise<void> {
    const view = this.member.view();
    const replacedId = (await this.#roster(context)).replacements.get(memberId);
    const isMember = view.members.some((member) => member.memberId === replacedId && member.takesPart);
    refuseLosingRedundancy(
      view,
      view.members.map((member) => (member.memberId === memberId ? { ...member, voter: true } : member)),
      force,
    );
    const refusal = await this.#requestChange(context, [
      { kind: 'promote', member: memberId as MemberId },
      ...(replacedId !== undefined && isMember ? [{ kind: 'remove', member: replacedId as MemberId } as const] : []),
    ]);
    if (refusal !== null) throw new Refused(apiRefusalOf(refusal));
  }

  /** Transfers leadership and returns the new leader. Throws {@link Refused} if the member does not take it. */
  async transferLeadership(context: CallContext, to: number | null): Promise<number> {
    if (to !== null && to === this.member.view().leaderId) return to;
    const reply = await this.member.request({ kind: 'transfer', to }, context.deadline);
    if (reply.kind === 'refused') throw new Refused(apiRefusalOf(reply.refusal));
    if (reply.kind === 'not-transferred') throw new Refused({ code: 'lead-kept' });
    throwIfUnknown(reply);
    return (await this.#nextLeader(context)).memberId;
  }

  /** Transfers leadership to a remaining member and returns the API address of the new leader. */
  async #transferAway(context: CallContext, leaving: readonly number[], staying: MemberView['members']): Promise<string> {
    // If only this member is removed, Raft selects the most up-to-date voter. Otherwise that voter might be removed too.
    const candidates =
      leaving.length === 1 ? [null] : staying.filter(({ connected }) => connected).map(({ memberId }) => memberId);
    let lastRefusal: Refused = new Refused({ code: 'lead-kept' });
    for (const candidate of candidates) {
      try {
        await this.transferLeadership(context, candidate);
        return (await this.#nextLeader(context)).apiAddress;
      } catch (error) {
        if (!(error instanceof Refused) || error.refusal.code !== 'lead-kept') throw error;
        lastRefusal = error;
      }
    }
    throw lastRefusal;
  }

  /** Waits for the next leader. */
  async #nextLeader(context: CallContext): Promise<{ readonly memberId: number; readonly apiAddress: string }> {
    for (;;) {
      const { memberId, leaderId, leaderApiAddress } = this.member.view();
      if (leaderId !== null && leaderId !== memberId && leaderApiAddress !== null)
        return { memberId: leaderId, apiAddress: leaderApiAddress };
      if (performance.now() >= context.deadline) {
        throw new MemberUnavailable('no-leader', 'leadership was transferred, but the new leader is not known yet. Retry.');
      }
      await new Promise((resolve) => setTimeout(resolve, leaderPollMs));
    }
  }

  async #identityOf(context: CallContext, { members }: Roster, added: NewMember): Promise<NewMember & Greeting> {
    const { memberId, address } = added;
    // A member that was already added does not wait for it any more.
    const known = members.find((member) => member.memberId === memberId);
    if (known === undefined) return { ...added, ...(await this.#greet(context, memberId, address)) };
    const location = this.member.view().members.find((member) => member.memberId === memberId)?.location ?? null;
    return { ...added, diskId: known.diskId, location };
  }

  async #greet(context: CallContext, memberId: number, address: string): Promise<Greeting> {
    const withinMs = Math.max(1, Math.min(helloTimeoutMs, context.deadline - performance.now()));
    const reply = await this.member.request({ kind: 'send-hello', memberId, address, withinMs }, context.deadline);
    if (reply.kind === 'hello-received') {
      const keyring = await readLocalKeyring(this.member);
      if (keyring !== null && reply.masterKeys !== null) requireAnnouncedKey(keyring, memberId, reply.masterKeys);
      return { diskId: reply.diskId, location: reply.location };
    }
    // The next attempt uses the result of this lookup.
    if (reply.kind === 'unreachable' && reply.isLookupPending && withinMs === helloTimeoutMs)
      return this.#greet(context, memberId, address);
    const problem =
      reply.kind === 'rejected' ? reply.refusal.message : `no response${reply.kind === 'unreachable' ? reply.problem : ''}`;
    throw new Refused({ code: 'member-unreached', memberId, address, problem });
  }

  /** Changes the configuration and skips the parts that an earlier call has completed. */
  async #changeConfiguration(context: CallContext, changes: readonly MembershipChange[], force: boolean): Promise<void> {
    let left = changes;
    while (left.length > 0) {
      const refusal = await this.#requestChange(context, left, force);
      if (refusal === null) return;
      if (refusal.code !== 'already-member' && refusal.code !== 'unknown-member') throw new Refused(apiRefusalOf(refusal));
      left = left.filter(({ member }) => member !== refusal.member);
    }
  }

  async #requestChange(
    context: CallContext,
    changes: readonly MembershipChange[],
    force = false,
  ): Promise<MemberRequestRefusal | null> {
    const reply = await this.member.request({ kind: 'change', changes, force }, context.deadline);
    if (reply.kind === 'refused') return reply.refusal;
    throwIfUnknown(reply);
    return null;
  }

  async #propose(context: CallContext, body: CommandBody): Promise<void> {
    await this.writes.propose(context, body, { namespace: defaultNamespace, session: null, reason: '' });
  }

  #roster(context: CallContext): Promise<Roster> {
    return confirmedRead(this.reads, context, ({ tables }) => readRoster(tables));
  }
}

/** Refuses to use a member that is being replaced. */
function refuseReplaced(memberId: number, replacements: ReadonlyMap<number, number>): void {
  const replacementId = [...replacements].find(([, replacedId]) => replacedId === memberId)?.[0];
  if (replacementId === undefined) return;
  const problem = `member ${replacementId} replaces member ${memberId}; remove member ${replacementId} to keep member ${memberId}`;
  throw new Refused({ code: 'member-role', problem });
}

/**
 * Whether an earlier call already requested the same replacement. Its response may have been lost. The replacement is either
 * pending or complete.
 */
function isAlreadyReplaced(
  { memberId, replaces }: { readonly memberId: number; readonly replaces: number },
  { members, memberIdLast, replacements }: Roster,
): boolean {
  if (replacements.get(memberId) === replaces) return true;
  const isMember = (id: number): boolean => members.some((member) => member.memberId === id);
  return isMember(memberId) && !isMember(replaces) && replaces <= memberIdLast;
}

/** Refuses a replacement unless the replaced member is a voter that is not being replaced. */
function refuseReplacing(replaces: number, replacements: ReadonlyMap<number, number>, { members }: MemberView): void {
  const replaced = members.find((member) => member.memberId === replaces);
  if (replaced === undefined) throw new Refused({ code: 'member-not-found', memberId: replaces });
  refuseReplaced(replaces, replacements);
  if (!replaced.voter) {
    const problem = `member ${replaces} is not a voter: remove it, and add another member`;
    throw new Refused({ code: 'member-role', problem });
  }
}

/** Refuses members with the same disk id, because one of the data directories is a copy. */
function refuseSharedDisks(identities: readonly MemberIdentity[]): void {
  for (const [at, { memberId, diskId }] of identities.entries()) {
    const other = identities.slice(0, at).find((one) => equalBytes(one.diskId, diskId));
    if (other === undefined) continue;
    const problem = `is used by member ${other.memberId} and member ${memberId}: do not copy a data directory for another member`;
    throw new Refused({ code: 'invalid', field: 'disk_id', problem });
  }
}

/** Refuses invalid changes before anything is done. */
function refuseInvalidChange({ members, memberIdLast }: Roster, add: readonly NewMember[], remove: readonly number[]): void {
  const named = [...add.map(({ memberId }) => memberId), ...remove];
  const problem = problemOf(named, add);
  if (problem !== null) throw new Refused({ code: 'invalid', field: 'member_id', problem });
  const isKnown = (memberId: number): boolean => members.some((member) => member.memberId === memberId);
  const others = add.filter(
    (one) => !members.some(({ memberId, address }) => memberId === one.memberId && address === one.address),
  );
  for (const { memberId, address, replaces } of others) {
    const port = Number(peerAddressPattern.exec(address)?.[1] ?? 0);
    if (port < 1 || port > 65_535) {
      const description = 'must be host:port, such as 10.0.0.4:7381 or [fd00::4]:7381';
      throw new Refused({ code: 'invalid', field: 'peer_address', problem: description });
    }
    if (memberId <= memberIdLast) throw new Refused({ code: 'member-number-used', memberId, next: memberIdLast + 1 });
    const at = members.find((member) => member.address === address && member.memberId !== replaces);
    if (at !== undefined) throw new Refused({ code: 'member-address-used', address, memberId: at.memberId });
  }
  let last = memberIdLast;
  for (const { memberId } of others.toSorted((a, b) => a.memberId - b.memberId)) {
    const idMax = last + memberIdStepMax;
    if (memberId > idMax) throw new Refused({ code: 'invalid', field: 'member_id', problem: `must be at most ${idMax}` });
    last = memberId;
  }
  if (members.length + others.length > membersMax) throw new Refused({ code: 'too-many-members', max: membersMax });
  // An interrupted earlier call may have removed some of these members, which is no error.
  const unknown = remove.find((memberId) => !isKnown(memberId) && (memberId > memberIdLast || !remove.some(isKnown)));
  if (unknown !== undefined) throw new Refused({ code: 'member-not-found', memberId: unknown });
}

function problemOf(named: readonly number[], add: readonly NewMember[]): string | null {
  if (named.length === 0) return 'names no member to add or to remove';
  if (named.length > 2 * membersMax) return `names ${named.length} members, but one change may name at most ${2 * membersMax}`;
  const twice = named.find((memberId, at) => named.indexOf(memberId) !== at);
  if (twice !== undefined) return `names member ${twice} twice`;
  const addresses = add.map(({ address }) => address);
  const shared = addresses.find((address, at) => addresses.indexOf(address) !== at);
  return shared === undefined ? null : `names the address ${shared} twice; each member needs its own`;
}

/**
 * Refuses a change after which too few voters are connected. Without this early check, a change could be partly executed before
 * it is refused.
 */
function refuseLosingQuorum(left: MemberView['members'], memberIds: readonly number[]): void {
  const answering = left.filter(({ connected }) => connected).length;
  const needed = Math.floor(left.length / 2) + 1;
  if (answering < needed) throw new Refused({ code: 'quorum-needed', memberIds, answering, needed });
}

/** Refuses a change that ends the survival of a zone or region, unless `force` confirms it. */
function refuseLosingRedundancy({ members }: MemberView, after: readonly LocatedMember[], force: string): void {
  if (force === loseRedundancyConfirmation || force === loseQuorumConfirmation) return;
  const ended = endedSurvival({ before: members, after });
  if (ended !== null) throw new Refused({ code: 'redundancy-needed', ...ended });
}

function throwIfUnknown(reply: MemberReply): void {
  if (reply.kind === 'unknown') {
    const problem =
      "the leader changed or the member stopped before the outcome was known. Run 'env-cli member list', and repeat the change if it is missing.";
    throw new MemberUnavailable('outcome-unknown', problem);
  }
}

function apiRefusalOf(refusal: MemberRequestRefusal): ApiRefusal {
  switch (refusal.code) {
    case 'no-leader':
      return { code: 'no-leader', problem: noLeaderMessage };
    case 'not-leader':
      return {
        code: 'no-leader',
        problem: 'this member is no longer the leader. Nothing was changed. Retry.',
      };
    case 'transferring':
      return { code: 'members-changing', problem: 'a leadership transfer is in progress' };
    case 'change-in-flight':
      return {
        code: 'members-changing',
        problem: 'another change of the members is in progress',
      };
    case 'restoring':
      return { code: 'members-changing', problem: 'the cluster was just restored' };
    case 'term-not-committed':
      return {
        code: 'members-changing',
        problem: 'the leader is new and has not committed an entry yet',
      };
    case 'quorum-needed':
      return { code: 'quorum-needed', memberIds: refusal.members, answering: refusal.answering, needed: refusal.needed };
    case 'member-behind':
      return { code: 'member-behind', memberId: refusal.member, lackingEntries: refusal.lackingEntries };
    case 'unknown-member':
      return { code: 'member-not-found', memberId: refusal.member };
    case 'already-member':
      return {
        code: 'member-role',
        problem: `member ${refusal.member} is already in the configuration`,
      };
    case 'not-a-learner':
      return {
        code: 'member-role',
        problem: `member ${refusal.member} is already a voter`,
      };
    case 'not-a-voter':
      return {
        code: 'member-role',
        problem: `member ${refusal.member} is not a voter; promote it first`,
      };
    case 'no-voter-left':
      return {
        code: 'member-role',
        problem: 'the cluster would have no voter. Add another member, and wait until it is a voter',
      };
    case 'no-other-voter':
      return {
        code: 'member-role',
        problem: 'there is no other voter; add a member first',
      };
    case 'already-leader':
      return { code: 'member-role', problem: 'it is already the leader' };
    case 'too-many-members':
      return { code: 'too-many-members', max: refusal.limit };
    case 'invalid-member':
    case 'named-twice':
    case 'no-change':
      return {
        code: 'invalid',
        field: 'member_id',
        problem: 'names no member, the same member twice, or a member that needs no change',
      };
    default:
      return unreachable(refusal);
  }
}
