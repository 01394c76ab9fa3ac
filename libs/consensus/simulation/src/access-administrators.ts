import { type AccessEdit, readAccessRules } from '@env-cli/access';
import type { CommandBody } from '@env-cli/environments';
import { environmentKey, bytesOfBinaryString, EnvironmentRow, readProgress, type ReadTables } from '@env-cli/keyspace';
import type { MemberId } from '@env-cli/raft';
import { encodeUtf8 } from '@env-cli/support';

import type { Administrators } from './administrators.ts';
import { Violation } from './checks.ts';
import type { SimulatedMember } from './simulated-member.ts';
import type { Random } from './random.ts';

type Propose = (member: SimulatedMember, body: CommandBody, version: number) => void;

const visitor = 'visitor';
/** Only the visitor writes to this environment. */
const visited = 'visited';
const grant = { subject: visitor, role: 'editor', namespace: 'default', names: visited, untilMs: 0, targets: [] } as const;

/** What a member had applied at the last check. */
interface Seen {
  readonly version: number;
  readonly isGranted: boolean;
  readonly visitedRevision: number;
}

/** Administrators that grant and revoke the right to write to one environment, and a visitor that uses it. */
export class AccessAdministrators {
  readonly #administrators: Administrators;
  readonly #random: Random;
  readonly #propose: Propose;
  readonly #seen = new Map<MemberId, Seen>();
  #value = 0;

  constructor(administrators: Administrators, random: Random, propose: Propose) {
    this.#administrators = administrators;
    this.#random = random;
    this.#propose = propose;
  }

  /** Runs until `isOver` returns true. */
  run(isOver: () => boolean): void {
    this.#administrators.run(isOver, (tables) => this.#decide(tables));
  }

  /** Checks that a member has applied no write of the visitor while the visitor had no right. */
  check(who: MemberId, tables: ReadTables): void {
    if (!this.#administrators.isActive) return;
    const before = this.#seen.get(who);
    const now = seenIn(tables);
    this.#seen.set(who, now);
    // If the rules changed since the last check, the write can have been applied before the revocation.
    if (before === undefined || before.isGranted || before.version !== now.version) return;
    if (now.visitedRevision <= before.visitedRevision) return;
    throw new Violation(
      'no write is applied after its right was revoked',
      `member ${who} applied revision ${now.visitedRevision} of the visitor, who had no right since version ${now.version}`,
    );
  }

  #decide(tables: ReadTables): void {
    const { version, isGranted } = seenIn(tables);
    if (this.#random.chance(0.3)) {
      const edits: AccessEdit[] = [isGranted ? { kind: 'revoke', grant } : { kind: 'give', grant }];
      this.#proposeLater({ kind: 'change-access', version: null, edits }, version);
    } else if (isGranted) this.#proposeLater(this.#visit(), version);
  }

  #visit(): CommandBody {
    const value = { kind: 'plain', bytes: encodeUtf8(String(++this.#value)) } as const;
    const variables = [{ name: 'X', value, secret: false, hash: null, type: null, comment: null, facts: null }];
    return {
      kind: 'write',
      conditions: [],
      operations: [{ kind: 'set', environment: visited, createIfAbsent: true, variables }],
    };
  }

  #proposeLater(body: CommandBody, version: number): void {
    this.#administrators.later((member) => this.#propose(member, body, version));
  }
}

function seenIn(tables: ReadTables): Seen {
  const { accessVersion } = readProgress(tables);
  const row = tables.get('environments', bytesOfBinaryString(environmentKey('default', visited)));
  const visitedRevision = row === undefined ? 0 : (new EnvironmentRow('default', visited, row).live?.modifyRevision ?? 0);
  const isGranted = readAccessRules(tables, accessVersion).grants.length > 0;
  return { version: accessVersion, isGranted, visitedRevision };
}
