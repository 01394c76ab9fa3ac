import type { Configuration } from '../configuration.ts';
import { decodeConfiguration } from '../configuration.ts';
import type { Effect } from '../interface.ts';
import type { Entry, MemberId } from '../entry.ts';
import type { MembershipChange } from '../membership-change.ts';
import type { PeerMessage } from '../message.ts';
import type { Packet } from './test-cluster.ts';
import { TestCluster } from './test-cluster.ts';
import type { TestMember, TestMemberOptions } from './test-member.ts';
import { configurationOf, memberId } from './test-member.ts';

const letters = 'ABCDEFG';
const nameOf = (id: MemberId) => letters.charAt(id - 1);
const idOf = (name: string) => memberId(letters.indexOf(name) + 1);

/**
 * Runs a script with several members and returns the script with its output.
 *
 * Lines that begin with `>` are commands (see `#commands` of {@link Scenario}). Lines that begin with `#` are comments. All other lines
 * are the output of the command above them.
 */
export function play(script: string): string {
  const scenario = new Scenario();
  const lines: string[] = [];
  for (const line of script.split('\n')) {
    if (line.startsWith('>')) lines.push(line, ...scenario.run(line.slice(1).trim()));
    else if (line.startsWith('#') || line === '') lines.push(line);
  }
  return lines.join('\n');
}

class Scenario {
  #cluster = new TestCluster([]);
  #output: string[] = [];
  #quiet = false;
  readonly #commands: Readonly<Record<string, (...words: string[]) => void>> = {
    members: (...words) => this.#members(words),
    elect: (name) => this.#quietly(() => this.#cluster.elect(idOf(name ?? ''))),
    tick: (name, count = '1') => this.#at(name).tick(Number(count)),
    propose: (name, text = '') => void this.#at(name).propose(text),
    // `change A add D remove B promote C`. An added member is `joining` unless the next word is `learner` or `voter`.
    change: (name, ...words) => void this.#at(name).step({ kind: 'change-membership', id: 0, changes: changesOf(words) }),
    // `replacing A D C`: C leaves when D becomes a voter.
    replacing: (name, comes, goes) =>
      void this.#at(name).step({ kind: 'replacements', replacements: new Map([[idOf(comes ?? ''), idOf(goes ?? '')]]) }),
    transfer: (name, to) => void this.#at(name).step({ kind: 'transfer', id: 0, to: to === undefined ? null : idOf(to) }),
    read: (name, id) => void this.#at(name).step({ kind: 'read', id: Number(id) }),
    // `deliver A B` delivers the messages from A to B, `deliver` all messages. `lose` drops them. `settle` delivers without output.
    deliver: (from, to) => this.#cluster.deliver(matching(from, to)),
    settle: () => this.#quietly(() => this.#cluster.deliver()),
    lose: (from, to) => this.#lose(from, to),
    cut: (...names) => this.#cluster.cutOff(...names.map(idOf)),
    // The member can send but receives nothing.
    deafen: (name) => this.#cluster.cut((_from, to) => to === idOf(name ?? '')),
    heal: () => this.#cluster.heal(),
    // `stopped A B C`: B and C are notified that the process of A has stopped.
    stopped: (peer, ...names) => {
      for (const name of names) this.#at(name).step({ kind: 'peer-stopped', peer: idOf(peer ?? '') });
    },
    hold: (what, name) => this.#hold(what, name, true),
    free: (what, name) => this.#hold(what, name, false),
    flush: (name, count = '1') => this.#at(name).flush(Number(count)),
    install: (name) => this.#cluster.install(idOf(name ?? '')),
    'step-down': (name) => void this.#at(name).step({ kind: 'step-down' }),
    compact: (name, at) => this.#at(name).compact(Number(at)),
    'fail-snapshot': (name, to) =>
      void this.#at(name).step({ kind: 'snapshot-failed', to: idOf(to ?? ''), term: this.#at(name).status.term }),
    // `restart A 3`: the last three applied entries are not in the last checkpoint.
    restart: (name, forgotten = '0') => this.#at(name).restart(0, Number(forgotten)),
    show: (...names) => this.#show(names),
  };

  /** Runs a command and returns its output. */
  run(command: string): string[] {
    const [name = '', ...words] = command.split(/\s+/);
    const execute = this.#commands[name];
    if (execute === undefined) throw new Error(`unknown command in a scenario: ${name}`);
    execute(...words);
    this.#cluster.collect();
    return this.#output.splice(0);
  }

  /** `members A B C learner D spare E log A 1 1 2 term 5 window 2 cache 1`. A spare runs but is not yet a member of the cluster. */
  #members(words: readonly string[]): void {
    const voters: MemberId[] = [];
    const learners: MemberId[] = [];
    const spares: MemberId[] = [];
    const logs = new Map<string, number[]>();
    let options: TestMemberOptions = {};
    let list: ((word: string) => void) | null = (word) => void voters.push(idOf(word));
    for (let at = 0; at < words.length; at++) {
      const word = words[at] ?? '';
      const next = words[at + 1] ?? '';
      if (word === 'learner') list = (name) => void learners.push(idOf(name));
      else if (word === 'spare') list = (name) => void spares.push(idOf(name));
      else if (word === 'term') options = { ...options, term: Number(next) };
      else if (word === 'window') options = { ...options, inflightMessagesMax: Number(next) };
      else if (word === 'cache') options = { ...options, cacheBytesMax: Number(next) };
      else if (word === 'promotion') options = { ...options, promotionTicks: Number(next) };
      else if (word === 'log')
        list = (term) => void logs.set(next, [...(logs.get(next) ?? []), ...(term === next ? [] : [Number(term)])]);
      else list?.(word);
      if (['term', 'window', 'cache', 'promotion'].includes(word)) at++;
    }
    const configuration = configurationOf(voters, { learners });
    this.#cluster = new TestCluster([...voters, ...learners, ...spares], (id) => ({
      configuration,
      log: logs.get(nameOf(id)) ?? [],
      ...options,
    }));
    this.#cluster.onArrival = (packet) =>
      this.#print(`${nameOf(packet.from)} → ${nameOf(packet.to)}  ${describeMessage(packet.message)}`);
    for (const member of this.#cluster.members.values()) {
      member.observe = (effect) => {
        const text = describeEffect(effect);
        if (text !== null) this.#print(`  ${nameOf(member.id)} ${text}`);
      };
    }
  }

  #lose(from?: string, to?: string): void {
    const isLost = matching(from, to);
    for (const packet of this.#cluster.wire.filter(isLost)) {
      this.#print(`${nameOf(packet.from)} ↛ ${nameOf(packet.to)}  ${describeMessage(packet.message)}`);
      this.#cluster.lose(packet);
    }
  }

  #hold(what = '', name = '', held: boolean): void {
    const member = this.#at(name);
    if (what === 'disk') member.holdDisk = held;
    else if (what === 'install') member.holdInstall = held;
    else throw new Error(`cannot hold ${what}`);
    if (!held && what === 'disk') member.flush();
  }

  #show(names: readonly string[]): void {
    for (const { id, status, logTerms, appliedCommands } of this.#cluster.members.values()) {
      if (names.length > 0 && !names.includes(nameOf(id))) continue;
      const { role, term, previousIndex, commitIndex, appliedIndex, flushedIndex, configuration, configurationIndex } = status;
      const begin = previousIndex > 0 ? `…${previousIndex} ` : '';
      this.#print(
        `${nameOf(id)} ${role} term ${term}  log ${begin}[${logTerms.join(' ')}]  flushed ${flushedIndex} commit ${commitIndex} applied ${appliedIndex} {${appliedCommands.join(' ')}}`,
      );
      if (configurationIndex > 0) this.#print(`  since ${configurationIndex}: ${describeConfiguration(configuration)}`);
      for (const follower of status.followers) {
        const { state, matchIndex, nextIndex, inflightMessages } = follower;
        this.#print(`  ${nameOf(follower.id)} ${state} match ${matchIndex} next ${nextIndex} in flight ${inflightMessages}`);
      }
    }
  }

  #quietly(happen: () => void): void {
    this.#quiet = true;
    happen();
    this.#quiet = false;
  }

  #print(line: string): void {
    if (!this.#quiet) this.#output.push(line);
  }

  #at(name = ''): TestMember {
    return this.#cluster.at(idOf(name));
  }
}

function matching(from?: string, to?: string): (packet: Packet) => boolean {
  return (packet) => (from === undefined || packet.from === idOf(from)) && (to === undefined || packet.to === idOf(to));
}

function changesOf(words: readonly string[]): MembershipChange[] {
  const changes: MembershipChange[] = [];
  for (let at = 0; at < words.length; at += 2) {
    const kind = words[at];
    const member = idOf(words[at + 1] ?? '');
    if (kind === 'add') {
      const as = (['joining', 'learner', 'voter'] as const).find((one) => one === words[at + 2]);
      changes.push({ kind, member, as: as ?? 'joining' });
      if (as !== undefined) at++;
    } else if (kind === 'promote' || kind === 'demote' || kind === 'remove') changes.push({ kind, member });
    else throw new Error(`unknown change in a scenario: ${kind}`);
  }
  return changes;
}

function describeConfiguration(configuration: Configuration): string {
  const { voters, votersOutgoing, learners, learnersNext, learnersJoining } = configuration;
  const lists: [string, readonly MemberId[]][] = [
    ['voters', voters],
    ['and', votersOutgoing],
    ['learners', learners],
    ['next learners', learnersNext],
    ['joining', learnersJoining],
  ];
  return lists
    .filter(([, ids]) => ids.length > 0)
    .map(([name, ids]) => `${name} ${ids.map(nameOf).join(' ')}`)
    .join(', ');
}

/** The terms of the entries. An asterisk marks a configuration. */
function describeEntries(entries: readonly Entry[]): string {
  return `[${entries.map(({ kind, term }) => `${term}${kind === 'configuration' ? '*' : ''}`).join(' ')}]`;
}

function describeMessage(message: PeerMessage): string {
  const { kind, term } = message;
  switch (kind) {
    case 'pre-vote-request':
    case 'vote-request': {
      const transferNote = kind === 'vote-request' && message.transfer ? ', transfer' : '';
      return `${kind} term ${term} log ${message.lastIndex}:${message.lastTerm}${transferNote}`;
    }
    case 'pre-vote-reply':
    case 'vote-reply':
      return `${kind} ${message.granted ? 'granted' : 'refused'} term ${term}`;
    case 'append':
      return `append after ${message.previousIndex}:${message.previousTerm} ${describeEntries(message.entries)} commit ${message.commit}`;
    case 'append-accepted':
      return `accepted ${message.matchIndex}`;
    case 'append-rejected':
      return `rejected ${message.rejectedIndex} hint ${message.hintIndex}:${message.hintTerm}`;
    case 'commit':
      return `commit ${message.commit}:${message.commitTerm}`;
    case 'committed':
      return `committed ${message.commit}:${message.commitTerm}`;
    case 'heartbeat':
      return `heartbeat ${message.round} commit ${message.commit}`;
    case 'heartbeat-reply':
      return `heartbeat-reply ${message.round}`;
    case 'read-request':
      return 'read-request';
    case 'read-reply':
      return `read-reply ${message.index}`;
    case 'snapshot':
      return `snapshot ${message.index}:${message.indexTerm}`;
    case 'stale-term':
      return `stale-term ${term}`;
    case 'timeout-now':
    default:
      return kind;
  }
}

/** The output line of an effect, or null. Messages are printed when they arrive. */
function describeEffect(effect: Effect): string | null {
  switch (effect.kind) {
    case 'store': {
      const { hardState, entries } = effect;
      const first = entries[0];
      const parts = [
        ...(hardState === null
          ? []
          : [`term ${hardState.term} vote ${hardState.votedFor === null ? '-' : nameOf(hardState.votedFor)}`]),
        ...(first === undefined ? [] : [`from ${first.index} ${describeEntries(entries)}`]),
      ];
      return parts.length === 0 ? null : `writes ${parts.join(', ')}`;
    }
    case 'reset':
      return `resets its log to ${effect.index}:${effect.term}`;
    case 'apply': {
      const change = effect.entries.findLast(({ kind }) => kind === 'configuration');
      const now = change === undefined ? '' : `: ${describeConfiguration(decodeConfiguration(change.data))}`;
      return `applies ${effect.entries.map((one) => one.index).join(' ')}${now}`;
    }
    case 'role': {
      const ofLeader = effect.leader === null || effect.role === 'leader' ? '' : ` of ${nameOf(effect.leader)}`;
      return `becomes ${effect.role}${ofLeader} in term ${effect.term}`;
    }
    case 'proposal-refused':
      return `refuses the proposal: ${effect.refusal.code}`;
    case 'change-refused':
      return `refuses the change: ${effect.refusal.code}`;
    case 'transfer-refused':
      return `refuses the transfer: ${effect.refusal.code}`;
    case 'transfer-ended':
      return `ends the transfer: ${effect.outcome}`;
    case 'proposals-lost':
      return `loses ${effect.ids.length} proposals (outcome unknown)`;
    case 'read-ready':
      return `grants read ${effect.id} at ${effect.index}`;
    case 'read-refused':
      return `refuses read ${effect.id}: ${effect.refusal.code}`;
    case 'send-snapshot':
      return `sends ${nameOf(effect.to)} a snapshot at ${effect.indexMin} or later`;
    case 'install-snapshot':
      return `installs the snapshot at ${effect.index}:${effect.indexTerm}`;
    case 'discard-snapshot':
      return `discards the snapshot at ${effect.index}`;
    case 'load':
      return `loads entries ${effect.from} to ${effect.to - 1}`;
    case 'send':
    case 'proposed':
      return null;
    default:
      return null;
  }
}
