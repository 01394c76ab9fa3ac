// Seeded chains of invitations, logins, passkeys, tokens and grants, against a model that remembers every parent for ever.

import {
  type AccessEdit,
  editsToEndMadeAccess,
  originsLevel,
  readAccessRules,
  readCredential,
  readMadeAccess,
  readToken,
  type Theft,
} from '@env-cli/access';
import { readProgress } from '@env-cli/keyspace';
import { assert } from '@env-cli/support';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { commandLevel } from '../commands/feature-levels.ts';
import { TestMember } from '../testing/test-member.ts';

const secretHash = new Uint8Array(32).fill(7);
const dayMs = 86_400_000;

interface Thing {
  readonly id: string;
  readonly kind: 'link' | 'login' | 'passkey' | 'token' | 'grant';
  /** The principal that it proves, or the subject of a grant. */
  readonly owner: string;
  readonly parent: Thing | null;
  readonly atMs: number;
  /** A login link of an administrator. */
  readonly startsTerm?: boolean;
}

class Team {
  readonly member = TestMember.bootstrapped();
  readonly things: Thing[] = [];
  refusal = '';

  constructor(featureLevel: number = originsLevel) {
    this.member.apply({ kind: 'raise-level', featureLevel });
  }

  /** Without `by`, a member makes the change. */
  change(by: Thing | null, ...edits: AccessEdit[]): void {
    const { member } = this;
    const progress = readProgress(member.tables);
    const body = { kind: 'change-access', version: null, edits, ...(by && { via: by.id }) } as const;
    member.stampMs += 1_000;
    const result = member.apply(body, {
      principal: by?.owner ?? 'member 1',
      level: commandLevel(body),
      authorisationRevision: progress.accessVersion,
    });
    this.refusal = result.kind === 'refused' ? result.refusal.code : '';
  }

  invite(by: Thing | null, name: string): Thing {
    const [id, startsTerm] = [this.#newId(), by?.owner !== name];
    const flags = { startsTerm, allowsCertificate: false, resets: false };
    this.change(by, { kind: 'invite', name, id, parent: by?.id ?? '', secretHash, loginHash: new Uint8Array(), ...flags });
    return this.#add({ id, kind: 'link', owner: name, parent: by, startsTerm });
  }

  logIn(parent: Thing): Thing {
    const [id, challengeVersion] = [this.#newId(), readProgress(this.member.tables).accessVersion];
    this.change(null, {
      kind: 'log-in',
      name: parent.owner,
      id,
      parent: parent.id,
      secretHash,
      client: 'browser',
      label: '',
      challengeVersion,
    });
    return this.#add({ id, kind: 'login', owner: parent.owner, parent });
  }

  join(by: Thing | null, name: string): Thing {
    return this.logIn(this.invite(by, name));
  }

  addPasskey(by: Thing): Thing {
    const id = this.#newId();
    this.change(by, {
      kind: 'add-passkey',
      name: by.owner,
      id,
      parent: by.id,
      label: '',
      publicKey: secretHash,
      credentialId: id,
      host: 'a',
    });
    return this.#add({ id, kind: 'passkey', owner: by.owner, parent: by });
  }

  createToken(by: Thing): Thing {
    const id = this.#newId();
    this.change(by, { kind: 'create-token', token: { id, service: 'default/web', secretHash, untilMs: 9e12 } });
    return this.#add({ id, kind: 'token', owner: 'service:default/web', parent: by });
  }

  give(by: Thing, subject: string): Thing {
    const id = this.#newId();
    this.change(by, {
      kind: 'give',
      grant: { subject, role: 'viewer', namespace: 'default', names: id, untilMs: 0, targets: [] },
    });
    return this.#add({ id, kind: 'grant', owner: subject, parent: by });
  }

  makeAdmin(by: Thing | null, subject: string, kind: 'give' | 'revoke' = 'give'): void {
    const grant = { subject, role: 'admin', namespace: '*', names: '', untilMs: 0, targets: [] } as const;
    this.change(by, kind === 'give' ? { kind, grant } : { kind, grant });
  }

  end({ kind, id, owner: name }: Thing): void {
    this.change(null, kind === 'token' ? { kind: 'delete-token', id } : { kind: 'end-credential', name, id, revokes: false });
  }

  /** The steps of a member for `People.End`. */
  revoke({ owner: name, id }: Thing, sinceMs: number, keptUntilMs = 0): void {
    this.change(null, { kind: 'end-credential', name, id, revokes: true });
    const edits = (): AccessEdit[] => editsToEndMadeAccess(this.madeBy({ name, id, sinceMs, keptUntilMs }).made, keptUntilMs);
    for (const edit of edits()) this.change(null, edit);
    assert(edits().length === 0, 'a second round finds nothing');
  }

  madeBy(theft: Theft): ReturnType<typeof readMadeAccess> {
    return readMadeAccess(this.member.tables, theft, this.member.stampMs);
  }

  /** `ended` is a login whose approvals still count. */
  stateOf({ kind, id }: Thing): 'valid' | 'ended' | 'revoked' {
    const { tables } = this.member;
    if (kind === 'token') return readToken(tables, id) === null ? 'revoked' : 'valid';
    if (kind === 'grant') return readAccessRules(tables, 0).grants.some(({ names }) => names === id) ? 'valid' : 'revoked';
    return readCredential(tables, id)?.credential.state ?? 'revoked';
  }

  #newId(): string {
    return `n${this.things.length}`;
  }

  #add(thing: Omit<Thing, 'atMs'>): Thing {
    this.things.push({ ...thing, atMs: this.member.stampMs });
    return this.things.at(-1)!;
  }
}

const leavesPerson = ({ kind, startsTerm }: Thing): boolean => kind === 'token' || kind === 'grant' || startsTerm === true;

function isOwnDescendant(thing: Thing | null, stolen: Thing): boolean {
  return thing !== null && (thing === stolen || (!leavesPerson(thing) && isOwnDescendant(thing.parent, stolen)));
}

function isByThief(thing: Thing | null, stolen: Thing, sinceMs: number): boolean {
  if (thing === null) return false;
  return (
    (leavesPerson(thing) && thing.atMs >= sinceMs && isOwnDescendant(thing.parent, stolen)) ||
    isByThief(thing.parent, stolen, sinceMs)
  );
}

const names = ['ann', 'bob', 'cem', 'dan'];

function takeStep(team: Team, actor: Thing, choice: number): void {
  const name = names[Math.floor(choice / 8) % names.length]!;
  if (choice % 8 === 0) team.end(actor);
  else if (actor.kind === 'link' || actor.kind === 'passkey') team.logIn(actor);
  else if (choice % 8 === 1) team.invite(actor, name);
  else if (choice % 8 === 2) team.createToken(actor);
  else if (choice % 8 === 3) team.give(actor, name);
  else if (choice % 8 === 4 && actor.kind === 'login') team.addPasskey(actor);
  else team.join(actor, name);
}

test('in 1,000 chains, a revocation ends exactly what came from the stolen credential after the theft', () => {
  const number = fc.noBias(fc.nat(9_999));
  const counts = { ended: 0, spared: 0 };
  const chain = fc.property(
    fc.array(fc.tuple(number, number), { minLength: 20, maxLength: 30 }),
    number,
    number,
    (steps, which, when) => {
      const team = new Team();
      team.join(null, 'ann');
      for (const [who, choice] of steps) {
        const actors = team.things.filter((each) => each.kind !== 'grant' && team.stateOf(each) === 'valid');
        if (actors.length > 0) takeStep(team, actors[who % actors.length]!, choice);
      }
      const things = team.things.filter((each) => team.stateOf(each) !== 'revoked');
      const candidates = things.filter(({ kind }) => kind !== 'token' && kind !== 'grant');
      // The first credentials have the most descendants.
      const [stolen, sinceMs] = [candidates[which % Math.min(8, candidates.length)]!, things[when % things.length]!.atMs];
      const expected = things.map((each) => {
        const isOpenLink = each.kind === 'link' && team.stateOf(each) === 'valid' && isOwnDescendant(each.parent, stolen);
        const ends = isOwnDescendant(each, stolen) || isOpenLink || isByThief(each, stolen, sinceMs);
        if (isByThief(each, stolen, 0)) counts[ends ? 'ended' : 'spared']++;
        return `${each.kind} ${each.id} ${ends ? 'revoked' : team.stateOf(each)}`;
      });
      team.revoke(stolen, sinceMs);
      expect(things.map((each) => `${each.kind} ${each.id} ${team.stateOf(each)}`)).toEqual(expected);
    },
  );
  fc.assert(chain, { numRuns: 1_000, seed: 1 });
  expect(Math.min(counts.ended, counts.spared)).toBeGreaterThan(1_000);
});

test('a thief hides nothing by displacing the rows of its logins and login links', () => {
  const team = new Team();
  const stolen = team.join(null, 'ann');
  const copy = team.join(stolen, 'ann');
  const [token, colleague] = [team.createToken(copy), team.join(copy, 'bob')];
  team.end(copy);
  for (const login of [stolen, colleague]) for (let n = 0; n < 110; n++) team.invite(login, login.owner);
  expect([copy, colleague.parent!].map(({ id }) => readCredential(team.member.tables, id))).toEqual([null, null]);
  team.revoke(stolen, 0);
  expect([team.stateOf(token), team.stateOf(colleague)]).toEqual(['revoked', 'revoked']);
});

test('a chain of invitations cannot displace a recent step of its origin', () => {
  const team = new Team();
  let login = team.join(null, 'p0');
  for (let n = 1; n <= 16; n++) login = team.join(login, `p${n}`);
  team.invite(login, 'last');
  expect(team.refusal).toBe('person-limit');
  team.member.stampMs += 90 * dayMs;
  const { id } = team.invite(login, 'last');
  expect(readCredential(team.member.tables, id)?.credential.origin).toHaveLength(16);
});

test('a revocation leaves the last administrator, and lists it', () => {
  const team = new Team();
  const ann = team.join(null, 'ann');
  const [bob, eve] = [team.join(ann, 'bob'), team.join(ann, 'eve')];
  for (const name of ['bob', 'eve']) team.makeAdmin(ann, name);
  team.change(ann, { kind: 'set-mode', mode: 'on' });
  team.revoke(ann, 0);
  const { left } = team.madeBy({ name: 'ann', id: ann.id, sinceMs: 0, keptUntilMs: 0 });
  expect([team.stateOf(bob), team.stateOf(eve)]).toEqual(['valid', 'revoked']);
  expect([left.grants.map(({ subject }) => subject), left.credentials.map(({ credential }) => credential.id)]).toEqual([
    ['bob'],
    [bob.id],
  ]);
});

test('a revocation lists the rows of feature level 8, and does not end them', () => {
  const team = new Team(8);
  const ann = team.join(null, 'ann');
  const edits = [{ kind: 'create-token', token: { id: 'old', service: 'default/web', secretHash, untilMs: 9e12 } }] as const;
  const authorisationRevision = readProgress(team.member.tables).accessVersion;
  team.member.apply({ kind: 'change-access', version: null, edits }, { principal: 'ann', level: 3, authorisationRevision });
  team.member.apply({ kind: 'raise-level', featureLevel: originsLevel });
  team.revoke(ann, 0);
  expect(team.madeBy({ name: 'ann', id: ann.id, sinceMs: 0, keptUntilMs: 0 }).left.tokens.map(({ id }) => id)).toEqual(['old']);
});

test('a kept token and the grants of its service end together, and the token makes nothing meanwhile', () => {
  const team = new Team();
  const ann = team.join(null, 'ann');
  const token = team.createToken(ann);
  team.give(ann, token.owner);
  const untilMs = team.member.stampMs + dayMs;
  team.revoke(ann, 0, untilMs);
  const { tables } = team.member;
  expect([readToken(tables, token.id), ...readAccessRules(tables, 0).grants]).toMatchObject([{ untilMs }, { untilMs }]);
  for (const make of [() => team.createToken(token), () => team.give(token, 'eve'), () => team.invite(token, 'eve')]) {
    make();
    expect(team.refusal).toBe('token-shortened');
  }
  team.revoke(ann, 0);
  expect([team.stateOf(token), readAccessRules(tables, 0).grants]).toEqual(['revoked', []]);
});

test('a grant that a thief has extended, however often, returns to its earlier end and targets', () => {
  const team = new Team();
  const [ann, bob] = [team.join(null, 'ann'), team.join(null, 'bob')];
  const grant = { subject: 'cem', role: 'maintainer', namespace: 'a', names: '', untilMs: 8e12, targets: ['a/1'] } as const;
  team.change(bob, { kind: 'give', grant });
  for (let n = 1; n <= 10; n++)
    team.change(ann, { kind: 'give', grant: { ...grant, untilMs: 8e12 + n, targets: ['a/1', 'a/2'] } });
  team.revoke(ann, 0);
  expect(readAccessRules(team.member.tables, 0).grants).toMatchObject([grant]);
});

test('what a colleague made after a grant of the thief stays, and is listed', () => {
  const team = new Team();
  const [ann, bob] = [team.join(null, 'ann'), team.join(null, 'bob')];
  team.createToken(bob);
  team.give(ann, 'bob');
  const later = team.createToken(bob);
  const { made, left } = team.madeBy({ name: 'ann', id: ann.id, sinceMs: 0, keptUntilMs: 0 });
  expect([made.tokens, left.tokens.map(({ id }) => id)]).toEqual([[], [later.id]]);
});

test("a login link stays ended when its author's role returns", () => {
  const team = new Team();
  const ann = team.join(null, 'ann');
  team.makeAdmin(null, 'ann');
  const link = team.invite(ann, 'bob');
  team.makeAdmin(null, 'cem');
  expect(team.stateOf(link)).toBe('valid');
  team.makeAdmin(null, 'ann', 'revoke');
  team.makeAdmin(null, 'ann');
  expect(team.stateOf(link)).toBe('ended');
});
