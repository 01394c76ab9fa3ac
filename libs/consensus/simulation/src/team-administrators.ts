import { type AccessEdit, readGroups, readPerson } from '@env-cli/access';
import { type CommandBody, getEnvironment, readChannelState, readDeletion, readPersonalRow } from '@env-cli/environments';
import { decodeLabels, readChangesAfter, readProgress, type ReadTables, type Revision } from '@env-cli/keyspace';
import type { MemberId } from '@env-cli/raft';
import { decodeUtf8, encodeUtf8, expiryLabel, expiryMsOf } from '@env-cli/support';

import type { Administrators } from './administrators.ts';
import { Violation } from './checks.ts';
import { namespace } from './history.ts';
import type { Random } from './random.ts';
import type { SimulatedMember } from './simulated-member.ts';

type Propose = (member: SimulatedMember, body: CommandBody) => void;

/** The principal of all simulated commands. */
const author = 'simulated';
const preview = { namespace, name: 'preview' };
const [person, group, channel] = ['mate', 'devs', 'ops'];
/** A deletion has a time in whole seconds, and a run lasts for many seconds. */
const deletionDelayMsMax = 3000;
const empty = new Uint8Array();

/**
 * The daily work of a team: an environment that ends by itself and has personal values, a group, and a channel.
 * They also play the leader that deletes and notifies, with commands that can arrive early, late or in another term.
 */
export class TeamAdministrators {
  readonly #administrators: Administrators;
  readonly #random: Random;
  readonly #propose: Propose;
  #checkedRevision = 0 as Revision;
  /** The term in the record of the channel, at the highest index that a member has applied. */
  #recorded = { index: 0, term: 0 };
  #lastId = 0;

  constructor(administrators: Administrators, random: Random, propose: Propose) {
    this.#administrators = administrators;
    this.#random = random;
    this.#propose = propose;
  }

  /** Runs until `isOver` returns true. */
  run(isOver: () => boolean): void {
    this.#administrators.run(isOver, (tables) => {
      for (const body of [this.#previewCommand(tables), this.#random.chance(0.5) ? this.#groupCommand(tables) : recordOf(tables)])
        this.#administrators.later((member) => this.#propose(member, body));
    });
  }

  check(who: MemberId, tables: ReadTables): void {
    if (!this.#administrators.isActive) return;
    this.#checkDeletions(who, tables);
    this.#checkChannel(who, tables);
    if (!hasPreview(tables) && readPersonalRow(tables, { namespace, environment: preview.name, owner: author }) !== null)
      throw new Violation('personal values end with their environment', `member ${who} still has them`);
    if ((readGroups(tables).get(group)?.length ?? 0) > 0 && readPerson(tables, person) === null)
      throw new Violation('a removed person is in no group', `member ${who} has ${person} in ${group}`);
  }

  #checkDeletions(who: MemberId, tables: ReadTables): void {
    const { revision } = readProgress(tables);
    while (this.#checkedRevision < revision) {
      const { changes, upTo } = readChangesAfter(tables, this.#checkedRevision, revision, { rowsMax: 1000, bytesMax: 1 << 20 });
      for (const { kind, name, head, labelBytesBefore } of changes) {
        if (kind !== 'deleted' || name !== preview.name) continue;
        const end = decodeLabels(labelBytesBefore).find(({ key }) => key === expiryLabel)!.value;
        if (head.modifyTimeMs < expiryMsOf(end)!)
          throw new Violation('no environment is deleted before its time', `member ${who}, at ${head.modifyTimeMs} for ${end}`);
      }
      this.#checkedRevision = upTo;
    }
  }

  #checkChannel(who: MemberId, tables: ReadTables): void {
    const { appliedIndex: index } = readProgress(tables);
    if (index < this.#recorded.index) return;
    const term = Number(decodeUtf8(readChannelState(tables, channel) ?? empty));
    if (term < this.#recorded.term)
      throw new Violation(
        'an earlier leader does not set a channel back',
        `member ${who}: term ${term} after ${this.#recorded.term}`,
      );
    this.#recorded = { index, term };
  }

  #previewCommand(tables: ReadTables): CommandBody {
    const random = this.#random;
    const { name: environment } = preview;
    const order = readDeletion(tables, preview);
    if (order !== null && random.chance(0.5))
      return { kind: 'delete-due', environment, author, setMs: order.setMs, isDenied: random.chance(0.05) };
    if (order !== null && random.chance(0.7)) {
      const value = { kind: 'plain', bytes: random.bytes(4) } as const;
      const put = [{ name: 'X', value, secret: false, hash: random.bytes(16), type: null, comment: empty }];
      return { kind: 'change-personal', environment, ...(random.chance(0.8) ? { put, remove: [] } : { put: [], remove: ['X'] }) };
    }
    const operations = [
      ...(hasPreview(tables) ? [] : [{ kind: 'create', environment, labels: [], description: empty, variables: [] } as const]),
      { kind: 'label', environment, set: [], remove: [] } as const,
    ];
    const times = [{ operation: operations.length - 1, ms: Math.ceil(random.span(1, deletionDelayMsMax)), isRelative: true }];
    const options = { isAtomic: false, freezes: false, checks: [], deletions: { times, groups: [] } };
    return { kind: 'write', conditions: [], operations, options };
  }

  #groupCommand(tables: ReadTables): CommandBody {
    const random = this.#random;
    const flags = { startsTerm: true, allowsCertificate: false, resets: false };
    const hashes = { secretHash: random.bytes(32), loginHash: empty };
    const edit: AccessEdit =
      readPerson(tables, person) === null
        ? { kind: 'invite', name: person, id: `team${++this.#lastId}`, parent: '', ...hashes, ...flags }
        : random.pick<AccessEdit>([
            { kind: 'add-to-group', name: group, people: [person] },
            { kind: 'add-to-group', name: group, people: [person] },
            { kind: 'remove-from-group', name: group, people: [person] },
            { kind: 'delete-group', name: group },
            { kind: 'remove-identity', name: person, tokenIds: [], tokensUntilMs: 0 },
          ]);
    return { kind: 'change-access', version: null, edits: [edit] };
  }
}

function recordOf(tables: ReadTables): CommandBody {
  const { appliedTerm: term } = readProgress(tables);
  return { kind: 'record-channel', channel, term, state: encodeUtf8(String(term)) };
}

function hasPreview(tables: ReadTables): boolean {
  return getEnvironment(tables, { ...preview, revision: null }).kind === 'found';
}
