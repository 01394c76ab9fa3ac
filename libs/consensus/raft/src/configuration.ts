import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import type { MemberId } from './entry.ts';

/**
 * The members of the cluster and their roles. Lists are ascending and without duplicates.
 *
 * Each member is in one list, with two exceptions in a joint configuration: a member can be in both lists of voters, and a
 * demoted voter is in `votersOutgoing` and `learnersNext`.
 */
export interface Configuration {
  /** The members that vote. In a joint configuration, the incoming voters. Never empty. */
  readonly voters: readonly MemberId[];
  /**
   * The outgoing voters of a joint configuration, otherwise empty. A joint configuration needs a quorum of both lists of voters
   * (thesis §4.3).
   */
  readonly votersOutgoing: readonly MemberId[];
  /** The members that receive the log but do not vote. */
  readonly learners: readonly MemberId[];
  /** Outgoing voters that become learners at the end of the joint configuration. */
  readonly learnersNext: readonly MemberId[];
  /** The learners that the leader promotes automatically when they have caught up. */
  readonly learnersJoining: readonly MemberId[];
}

/** Whether a member is in one of the lists of voters. Only voters campaign. */
export function isVoter(configuration: Configuration, id: MemberId): boolean {
  return configuration.voters.includes(id) || configuration.votersOutgoing.includes(id);
}

export function isMember({ voters, votersOutgoing, learners, learnersNext }: Configuration, id: MemberId): boolean {
  return voters.includes(id) || learners.includes(id) || votersOutgoing.includes(id) || learnersNext.includes(id);
}

export function isJoint(configuration: Configuration): boolean {
  return configuration.votersOutgoing.length > 0;
}

/** All members that receive the log, ascending. */
export function membersOf(configuration: Configuration): MemberId[] {
  const { voters, votersOutgoing, learners, learnersNext } = configuration;
  return [...new Set([...voters, ...votersOutgoing, ...learners, ...learnersNext])].toSorted((a, b) => a - b);
}

/** Whether both configurations have the same voters and therefore the same quorums. */
export function haveSameQuorums(one: Configuration, other: Configuration): boolean {
  return haveSameMembers(one.voters, other.voters) && haveSameMembers(one.votersOutgoing, other.votersOutgoing);
}

function haveSameMembers(some: readonly MemberId[], others: readonly MemberId[]): boolean {
  return some.length === others.length && some.every((id) => others.includes(id));
}

/** The format of a configuration without joining learners. */
const formatWithoutJoining = 1;
const format = 2;
const memberIdMax = 0xffff_ffff;

/** Whether a number is an integer from 1 to 2^32 − 1. */
export function isMemberId(id: number): boolean {
  return Number.isInteger(id) && id >= 1 && id <= memberIdMax;
}

/**
 * Encodes a configuration: the version (u8), then `voters`, `votersOutgoing`, `learners` and `learnersNext`. Each list is a
 * varint count followed by u32 values. Version 2 also contains `learnersJoining`. It is used only if that list is not empty.
 *
 * Equal configurations have equal bytes.
 */
export function encodeConfiguration(configuration: Configuration): Uint8Array {
  const problem = findProblem(configuration);
  if (problem !== null) throw new MalformedBytes(`cannot encode an invalid configuration: ${problem}`);
  const { voters, votersOutgoing, learners, learnersNext, learnersJoining } = configuration;
  const lists = [voters, votersOutgoing, learners, learnersNext];
  if (learnersJoining.length > 0) lists.push(learnersJoining);
  const writer = new ByteWriter(64).u8(learnersJoining.length > 0 ? format : formatWithoutJoining);
  for (const list of lists) {
    writer.varint(list.length);
    for (const id of list) writer.u32(id);
  }
  return writer.take();
}

/** Decodes the result of `encodeConfiguration`. Throws `MalformedBytes` for all other bytes, including later versions. */
export function decodeConfiguration(bytes: Uint8Array): Configuration {
  const reader = new ByteReader(bytes);
  const version = reader.u8();
  if (version !== format && version !== formatWithoutJoining)
    throw new MalformedBytes(
      `configuration format ${version} is not supported; this program reads ${formatWithoutJoining} and ${format}`,
    );
  const configuration = {
    voters: readList(reader),
    votersOutgoing: readList(reader),
    learners: readList(reader),
    learnersNext: readList(reader),
    learnersJoining: version === format ? readList(reader) : [],
  };
  reader.end();
  // Such a configuration must use format 1, so that its bytes are unique.
  if (version === format && configuration.learnersJoining.length === 0)
    throw new MalformedBytes('a configuration of format 2 has no joining learners');
  const problem = findProblem(configuration);
  if (problem !== null) throw new MalformedBytes(`invalid configuration: ${problem}`);
  return configuration;
}

function readList(reader: ByteReader): MemberId[] {
  const count = reader.varint();
  // Check the count before allocating the list, so that a corrupt count does not exhaust memory.
  if (count * 4 > reader.remaining) throw new MalformedBytes(`a list of ${count} members has only ${reader.remaining} bytes`);
  return Array.from({ length: count }, () => reader.u32() as MemberId);
}

/** The first problem of a configuration, or null. */
function findProblem({ voters, votersOutgoing, learners, learnersNext, learnersJoining }: Configuration): string | null {
  if (voters.length === 0) return 'it has no voter';
  for (const list of [voters, votersOutgoing, learners, learnersNext, learnersJoining]) {
    for (const [at, id] of list.entries()) {
      if (!isMemberId(id)) return `${id} is not a member id`;
      if (at > 0 && id <= list[at - 1]!) return 'a list is not ascending';
    }
  }
  if (learners.some((id) => voters.includes(id) || votersOutgoing.includes(id) || learnersNext.includes(id))) {
    return 'a learner is also in another list';
  }
  if (learnersNext.some((id) => !votersOutgoing.includes(id) || voters.includes(id)))
    return 'a next learner is not a leaving voter';
  if (learnersJoining.some((id) => !learners.includes(id))) return 'a joining learner is not a learner';
  return null;
}
