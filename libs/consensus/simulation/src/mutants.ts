import type { SourceEdit } from './source-edit.ts';

/** A known bug that is planted into the sources, so that a test shows that the simulator finds it. */
export interface Mutant {
  readonly name: string;
  /** The number of the known bug in docs/internals/raft.md, or null. */
  readonly bug: number | null;
  readonly edits: readonly SourceEdit[];
}

const edit = (library: string, name: string, find: string, replace: string): SourceEdit => ({
  library,
  function: name,
  find,
  replace,
});

/** The other members do not remember what this disk contained, so only the rules of Raft protect the cluster. */
const peersForgetDisks = edit(
  'replica',
  'PeerDiskHistory.recordClaims',
  'mergeClaims(incarnation.claimed, claims)',
  'incarnation.claimed',
);
const voteIsNotStored = edit(
  'replica',
  'Replica.#store',
  'effect.hardState',
  'effect.hardState && { ...effect.hardState, votedFor: null }',
);

/**
 * The tests fail if the simulator does not find a bug of this list.
 *
 * These bugs are absent, because another rule prevents their effect:
 * - 15, a follower commits entries after those that a message covers: the leader searches from the end of its log, so the
 *   first accepted append replaces all different entries.
 * - 30, a snapshot is installed before its term is durable: a snapshot follows a rejected append in the same term, and the
 *   rejection waits until the term is durable.
 * - 35, a change of members before a commit in the term: it harms only if configurations take effect when they are appended.
 * - 37, a removed leader stops too early: a quorum already has the removal, so the others only wait for an election timeout.
 *
 * These are absent, because 200 seeds do not reach the events that they need:
 * - 41, an earlier heartbeat round completes a read: a deposed leader would have to receive late replies after its successor
 *   has acknowledged a write, but it steps down after at most two election timeouts.
 * - 15, a commit index is adopted without a check of the term: a member with many uncommitted entries would have to request
 *   the vote of a recently demoted member before any leader is elected.
 * - The only incoming voter of a joint configuration campaigns at once: it would have to restart with that configuration in
 *   its state, and without the next one in its log.
 */
export const mutants: readonly Mutant[] = [
  { bug: 1, name: 'a vote is not durable', edits: [voteIsNotStored, peersForgetDisks] },
  { bug: 1, name: 'a vote is not durable, but the peers remember it', edits: [voteIsNotStored] },
  {
    bug: 1,
    name: 'a term is not durable',
    edits: [edit('replica', 'Replica.#store', 'effect.hardState', 'null'), peersForgetDisks],
  },
  {
    bug: 1,
    name: 'a vote request is sent before the candidacy is durable',
    edits: [
      edit(
        'raft',
        'requestVotes',
        'member.out.sendWhenDurable(id, request)',
        "member.out.push({ kind: 'send', to: id, message: request })",
      ),
    ],
  },
  {
    bug: 2,
    name: 'a change of the role resets the vote',
    edits: [edit('raft', 'becomeFollower', 'leaveRole(member, leader)', 'leaveRole(member, leader), (member.votedFor = null)')],
  },
  {
    bug: 3,
    name: 'a durable message does not wait for the disk',
    edits: [
      edit(
        'raft',
        'StepOutput.sendWhenDurable',
        'this.#durableMessages.push({ to, message })',
        "this.#effects.push({ kind: 'send', to, message })",
      ),
    ],
  },
  {
    bug: 4,
    name: 'a candidate with an outdated log receives a vote',
    edits: [
      edit('raft', 'onVoteRequest', 'member.log.isUpToDate(lastIndex, lastTerm)', 'true'),
      edit(
        'raft',
        'onPreVoteRequest',
        'canVote && !hasRecentLeaderContact(member) && isUpToDate',
        'canVote && !hasRecentLeaderContact(member)',
      ),
    ],
  },
  {
    bug: 5,
    name: 'half of the voters are a quorum',
    edits: [edit('raft', 'quorumOf', 'Math.floor(voterCount / 2) + 1', 'Math.ceil(voterCount / 2)')],
  },
  {
    bug: 6,
    name: 'a pre-vote counts as a vote',
    edits: [
      edit(
        'raft',
        'onPreVoteReply',
        "member.role.kind !== 'pre-candidate' || (granted && term !== member.term + 1)",
        "member.role.kind !== 'pre-candidate' && member.role.kind !== 'candidate'",
      ),
    ],
  },
  {
    bug: 2,
    name: 'a member votes twice in a term',
    edits: [edit('raft', 'canVoteFor', 'member.votedFor === null', 'true')],
  },
  {
    bug: 4,
    name: 'the longer log wins, whatever its last term is',
    edits: [
      edit(
        'raft',
        'LogView.isUpToDate',
        'term > this.lastTerm || (term === this.lastTerm && index >= this.lastIndex)',
        'index >= this.lastIndex',
      ),
    ],
  },
  {
    bug: 6,
    name: 'a vote of an earlier term counts',
    edits: [
      edit('raft', 'onReceived', 'message.term < member.term', "message.term < member.term && message.kind !== 'vote-reply'"),
    ],
  },
  {
    bug: 13,
    name: 'a leader commits an entry of an earlier term by counting replicas',
    edits: [edit('raft', 'advanceCommit', 'log.has(reached, member.term)', 'true')],
  },
  {
    bug: 14,
    name: 'a delayed append truncates later entries',
    edits: [edit('raft', 'findMissingEntries', 'previousIndex === member.log.lastIndex', 'true')],
  },
  {
    bug: 15,
    name: 'a heartbeat commits entries that the follower may not have',
    edits: [
      edit('raft', 'beginRound', 'progress.matchIndex < commitIndex ? progress.matchIndex : commitIndex', 'commitIndex'),
      edit('raft', 'onHeartbeat', 'member.log.commitTo(commit)', 'member.log.commitTo(Math.min(commit, member.log.lastIndex))'),
    ],
  },
  {
    bug: 18,
    name: 'the match index decreases',
    edits: [edit('raft', 'Progress.accepted', 'index <= this.matchIndex', 'index === this.matchIndex')],
  },
  {
    bug: 19,
    name: 'the acknowledgement of an overwritten entry counts',
    edits: [
      edit('raft', 'Writes.#overwriteFrom', 'write.coveredIndex = Math.min(write.coveredIndex, first - 1) as Index', 'undefined'),
    ],
  },
  {
    bug: null,
    name: 'a follower accepts entries after an entry of another term',
    edits: [edit('raft', 'onAppend', 'log.has(previousIndex, previousTerm)', 'previousIndex <= log.lastIndex')],
  },
  {
    bug: 20,
    name: 'a leader counts its own entry before the entry is durable',
    edits: [
      edit(
        'raft',
        'advanceCommit',
        'voter === member.id ? log.flushedIndex : (leaderState.followers.get(voter)?.matchIndex ?? 0)',
        'voter === member.id ? log.lastIndex : (leaderState.followers.get(voter)?.matchIndex ?? 0)',
      ),
    ],
  },
  {
    bug: 21,
    name: 'a proposal with an unknown outcome is reported as refused',
    edits: [edit('replica', 'Replica.#proposalsLost', "'outcome-unknown'", "'no-leader'")],
  },
  {
    bug: 21,
    name: 'a leader proposes a batch that was forwarded to it in an earlier term',
    edits: [edit('replica', 'Replica.#enqueue', 'this.#term !== forwardedBy.term', 'false')],
  },
  {
    bug: 22,
    name: 'a leader sends nothing while the window is full',
    edits: [edit('raft', 'sendAppends', '!mustSend', '!mustSend || progress.inflights.full')],
  },
  {
    bug: 23,
    name: 'a write is acknowledged before it is synced',
    edits: [
      edit(
        'replica',
        'Replica.#store',
        "() => this.#enqueueInput({ kind: 'durable', effect })",
        "this.#enqueueInput({ kind: 'durable', effect }), () => undefined",
      ),
    ],
  },
  {
    bug: 23,
    name: 'a member applies entries that its own log has not flushed',
    edits: [edit('raft', 'applyCommitted', 'Math.min(log.commitIndex, log.flushedIndex)', 'log.commitIndex')],
  },
  {
    bug: 24,
    name: 'the applied index is stored separately from the changes',
    edits: [
      edit(
        'keyspace',
        'StateTransaction.finish',
        'this.progress',
        '{ ...this.progress, appliedIndex: this.progress.appliedIndex - 1 }',
      ),
    ],
  },
  {
    bug: 27,
    name: 'the log is compacted beyond the last checkpoint',
    edits: [
      edit(
        'replica',
        'Replica.#release',
        'Math.min(this.#checkpointIndex, status.appliedIndex, this.#holds.releasableIndex(unneeded, status, this.#turnMs))',
        'Math.min(status.appliedIndex, this.#holds.releasableIndex(unneeded, status, this.#turnMs))',
      ),
    ],
  },
  {
    bug: 28,
    name: 'a member with an older copy of its disk is admitted',
    edits: [edit('replica', 'PeerDiskHistory.refuse', 'loss === null', 'true')],
  },
  {
    bug: 28,
    name: 'a process is compared with its own claims',
    edits: [edit('replica', 'PeerDiskHistory.refuse', 'incarnation.startNonce !== startNonce', 'true')],
  },
  {
    bug: 28,
    name: 'a member claims entries that can still be truncated',
    edits: [edit('replica', 'Replica.diskClaims', 'Math.min(flushedIndex, commitIndex)', 'this.#ports.raft.status().lastIndex')],
  },
  {
    bug: 31,
    name: 'an old snapshot replaces a newer state',
    edits: [edit('raft', 'onSnapshot', '!known && index > log.commitIndex', '!known')],
  },
  {
    bug: 33,
    name: 'a snapshot lacks the sessions',
    edits: [edit('keyspace', 'MemoryTables.clone', 'this.#tables[name]', "(name === 'sessions' ? copy : this).#tables[name]")],
  },
  {
    bug: 35,
    name: 'a membership change does not wait for the previous one',
    edits: [edit('raft', 'findChangeObstacle', 'pending !== undefined', 'false')],
  },
  {
    bug: 36,
    name: 'a member campaigns before a committed configuration takes effect',
    edits: [edit('raft', 'canCampaign', 'isCurrent', 'true')],
  },
  {
    bug: 36,
    name: 'the first of two configurations in a log is not considered committed',
    edits: [edit('raft', 'LogView.#commitImplied', 'impliedIndex !== undefined', 'false')],
  },
  {
    bug: 39,
    name: 'one half of a joint configuration commits an entry',
    edits: [
      edit(
        'raft',
        'reachedByQuorum',
        'Math.min(incoming, reachedByMajority(configuration.votersOutgoing, reachedBy))',
        'incoming',
      ),
    ],
  },
  {
    bug: 39,
    name: 'one half of a joint configuration elects a leader',
    edits: [edit('raft', 'tally', 'tallyMajority(configuration.votersOutgoing, votes)', 'incoming')],
  },
  {
    bug: null,
    name: 'a removal is reported as done before a quorum certainly knows of it',
    edits: [edit('raft', 'adoptConfiguration', 'haveSameQuorums(before, member.configuration)', 'true')],
  },
  {
    bug: 40,
    name: 'a leader grants a read before it has committed an entry of its term',
    edits: [edit('raft', 'addRead', '!log.has(log.commitIndex, member.term)', 'false')],
  },
  {
    bug: null,
    name: 'a leader grants a read without a quorum',
    edits: [edit('raft', 'confirmRounds', 'reads.confirm(confirmed)', 'reads.confirm(Math.max(confirmed, reads.begun))')],
  },
  {
    bug: 44,
    name: 'a follower accepts the reply to an earlier read request',
    edits: [edit('raft', 'ReadRequests.complete', 'open < 0 ? this.#waiting.length : open', 'this.#waiting.length')],
  },
  {
    bug: null,
    name: 'a probe confirms a state that has not applied its index',
    edits: [edit('replica', 'Freshness.newestMs', 'probe.index <= appliedIndex', 'true')],
  },
  {
    bug: 46,
    name: 'a retry is applied twice',
    edits: [edit('keyspace', 'Sessions.use', 'recorded !== null', 'false')],
  },
  {
    bug: 46,
    name: 'a session drops a result that its client may still need',
    edits: [
      edit(
        'keyspace',
        'Sessions.use',
        'results.dropBelow(place.firstIncomplete)',
        'results.dropBelow(place.firstIncomplete + 1)',
      ),
    ],
  },
  {
    bug: 47,
    name: 'the result of an entry depends on data outside the entry',
    edits: [
      edit(
        'environments',
        'MachineTransaction.apply',
        'this.#applier.apply(entry)',
        'entry.index % 16 === 0 && Math.random() < 0.1 && this.#transaction.progress.clusterTimeMs++, this.#applier.apply(entry)',
      ),
    ],
  },
  {
    bug: 48,
    name: 'a watch that moves to another member receives a revision twice',
    edits: [edit('keyspace', 'readChangesAfter', 'changeKey(after + 1, 0)', 'changeKey(Math.max(1, after), 0)')],
  },
  {
    bug: null,
    name: 'a new data key is encrypted with an earlier master key',
    edits: [edit('environments', 'KeyringCommands.#changed', 'body.version === version', 'body.version <= version')],
  },
  {
    bug: null,
    name: 'a command is applied although its right was revoked',
    edits: [edit('environments', 'refusalOfOldCheck', 'authorisationRevision < accessFloor', 'authorisationRevision < 0')],
  },
  {
    bug: null,
    name: 'a session stores that a right was revoked, and refuses the write for ever',
    edits: [
      edit(
        'environments',
        'CommandApplier.#admissionRefusal',
        'refusalOfOldCheck(command, this.#transaction.progress.accessFloor) ?? refusalOfCommand(command, bytes, limits)',
        'refusalOfCommand(command, bytes, limits)',
      ),
      edit(
        'environments',
        'CommandApplier.#execute',
        'refusalOfQuota(body, this.#transaction.progress.stateBytes, limits)',
        'refusalOfOldCheck(command, this.#transaction.progress.accessFloor) ?? refusalOfQuota(body, this.#transaction.progress.stateBytes, limits)',
      ),
    ],
  },
  {
    bug: null,
    name: 'a revocation does not concern commands that were checked before',
    edits: [edit('access', 'RuleEditor.#commit', 'progress.accessFloor = progress.accessVersion', 'undefined')],
  },
  {
    bug: 51,
    name: 'a late report removes the outbox row of a newer change',
    edits: [
      edit(
        'mirroring',
        'MirrorState.#dequeueReported',
        'row === null || row.enqueuedIndex > report.enqueuedIndex || row.revision > report.revision',
        'row === null',
      ),
    ],
  },
  {
    bug: null,
    name: 'followers of a stopped leader wait for the election timeout',
    edits: [edit('raft', 'onPeerStopped', 'startPreVote(member)', 'undefined')],
  },
  {
    bug: null,
    name: 'followers of a stopped leader grant each other their pre-votes',
    edits: [edit('raft', 'acceptContender', 'succession === null', 'true')],
  },
  {
    bug: null,
    name: 'a follower skips the pre-vote if it considers the leader stopped',
    edits: [edit('raft', 'onPeerStopped', 'startPreVote(member)', 'startElection(member, false)')],
  },
  {
    bug: null,
    name: 'a lone voter waits for its election timeout',
    edits: [edit('raft', 'Raft.step', 'isLoneVoterWithoutLeader(member)', 'false')],
  },
  {
    bug: null,
    name: 'a lone voter campaigns at once although its log has another configuration',
    edits: [edit('raft', 'isLoneVoterWithoutLeader', 'log.pendingConfigurations.length > 0', 'false')],
  },
  {
    bug: null,
    name: 'a lone voter with learners waits for its election timeout',
    edits: [
      edit('raft', 'isLoneVoterWithoutLeader', 'installing !== null', 'installing !== null || configuration.learners.length > 0'),
    ],
  },
  {
    bug: null,
    name: 'a closed connection counts as a stopped process',
    edits: [edit('replica', 'detectStop', "state === 'refused'", 'true')],
  },
  {
    bug: null,
    name: 'the refusal of a proxy counts as a stopped process',
    edits: [edit('replica', 'detectStop', 'peer.mayHaveProxy', 'false')],
  },
  {
    bug: null,
    name: 'a login does not use up its login link',
    edits: [edit('access', 'PeopleEditor.#logIn', 'each.id !== edit.parent', 'true')],
  },
  {
    bug: null,
    name: 'an environment is deleted before its time',
    edits: [edit('environments', 'ScheduledDeletions.execute', 'order.timeMs > nowMs', 'false')],
  },
  {
    bug: null,
    name: 'personal values stay after the deletion of their environment',
    edits: [edit('environments', 'endValuesOfEnvironments', "kind === 'updated'", 'true')],
  },
  {
    bug: null,
    name: 'a removed person stays in a group',
    edits: [edit('access', 'groupsAfter', "edit.kind === 'remove-identity'", 'false')],
  },
  {
    bug: null,
    name: 'the record of an earlier leader replaces that of a channel',
    edits: [edit('environments', 'recordChannel', 'body.term !== term', 'false')],
  },
];
