import { encodeRoster, type MemberIdentity, readRoster, type StateTransaction } from '@env-cli/keyspace';
import { equalBytes, unreachable } from '@env-cli/support';

import type { CommandBody } from '../commands/command.ts';
import { memberIdStepMax, membersMax } from '../limits/cluster-limits.ts';
import type { Refusal } from '../results/command-refusal.ts';
import type { CommandResult } from '../results/command-result.ts';

type Bodies = Extract<CommandBody, { readonly kind: 'add-member' | 'replace-member' | 'remove-member' }>;

/**
 * Maintains the list of members with their ids, disks and addresses.
 *
 * The Raft configuration defines which members vote. It is changed after a member is added here, and before a member is removed
 * here.
 */
export class MemberCommands {
  readonly #transaction: StateTransaction;

  constructor(transaction: StateTransaction) {
    this.#transaction = transaction;
  }

  apply(body: Bodies): CommandResult {
    switch (body.kind) {
      case 'add-member':
        return this.#add(body.member, null);
      case 'replace-member':
        return this.#add(body.member, body.replaces);
      case 'remove-member':
        return this.#remove(body.memberId);
      default:
        return unreachable(body);
    }
  }

  /** `replaces` is the member to remove when the new one becomes a voter, or null. */
  #add({ memberId, diskId, address }: MemberIdentity, replaces: number | null): CommandResult {
    const { revision } = this.#transaction.progress;
    const { members, memberIdLast, replacements } = readRoster(this.#transaction.tables);
    const known = members.find((member) => member.memberId === memberId);
    // A retry of a request whose response was lost. The replaced member may already have been removed.
    const isOver = replaces === null || replacements.get(memberId) === replaces || wasForgotten(replaces, members, memberIdLast);
    if (known !== undefined && equalBytes(known.diskId, diskId) && known.address === address && isOver)
      return { kind: 'unchanged', revision };
    if (memberId <= memberIdLast) return refused({ code: 'member-number-used', memberId, next: memberIdLast + 1 });
    const idMax = memberIdLast + memberIdStepMax;
    if (memberId > idMax) return refused({ code: 'invalid', field: 'member_id', problem: `must be at most ${idMax}` });
    const copied = members.find((member) => equalBytes(member.diskId, diskId));
    if (copied !== undefined) {
      const problem = `belongs to member ${copied.memberId}. A copy of a data directory cannot be used for another member`;
      return refused({ code: 'invalid', field: 'disk_id', problem });
    }
    if (replaces !== null) {
      const problem = problemOfReplaced(replaces, members, replacements);
      if (problem !== null) return refused({ code: 'invalid', field: 'replaces', problem });
    }
    // The new member can have the address of the member that it replaces.
    const same = members.find((member) => member.address === address && member.memberId !== replaces);
    if (same !== undefined) return refused({ code: 'member-address-used', address, memberId: same.memberId });
    if (members.length >= membersMax) return refused({ code: 'too-many-members', max: membersMax });
    // Copy the arrays: they are views of the entry, which is valid only during its transaction.
    const added = { memberId, diskId: diskId.slice(), address };
    const pairs = new Map(replacements);
    if (replaces !== null) pairs.set(memberId, replaces);
    this.#transaction.putMeta(
      'members',
      encodeRoster({ members: [...members, added], memberIdLast: memberId, replacements: pairs }),
    );
    return { kind: 'applied', revision };
  }

  #remove(memberId: number): CommandResult {
    const { revision } = this.#transaction.progress;
    const { members, memberIdLast, replacements } = readRoster(this.#transaction.tables);
    const left = members.filter((member) => member.memberId !== memberId);
    if (left.length === members.length) return { kind: 'unchanged', revision };
    const pairs = new Map([...replacements].filter((pair) => !pair.includes(memberId)));
    this.#transaction.putMeta('members', encodeRoster({ members: left, memberIdLast, replacements: pairs }));
    return { kind: 'applied', revision };
  }
}

/** Whether the id belonged to a member that was removed. */
function wasForgotten(memberId: number, members: readonly MemberIdentity[], memberIdLast: number): boolean {
  return memberId <= memberIdLast && !members.some((member) => member.memberId === memberId);
}

/** Why a member cannot be replaced, or null. */
function problemOfReplaced(
  replaced: number,
  members: readonly MemberIdentity[],
  replacements: ReadonlyMap<number, number>,
): string | null {
  if (!members.some(({ memberId }) => memberId === replaced)) return `names member ${replaced}, which is not in the cluster`;
  for (const [comes, goes] of replacements) {
    if (goes === replaced) return `names member ${replaced}, which member ${comes} already replaces`;
    if (comes === replaced) return `names member ${replaced}, which replaces member ${goes} and does not vote yet`;
  }
  return null;
}

function refused(refusal: Refusal): CommandResult {
  return { kind: 'refused', refusal };
}
