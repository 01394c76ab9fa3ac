import type { MessageInitShape } from '@bufbuild/protobuf';
import { durationMs } from '@bufbuild/protobuf/wkt';
import {
  accessEditsMax,
  type AccessEdit,
  editsToEndMadeAccess,
  type EndingAccess,
  type MadeAccess,
  type OwnedCredential,
  readMadeAccess,
  rulesAfter,
  type Theft,
} from '@env-cli/access';
import type { MadeAccessSchema, PeopleEndRequest, PeopleRevocationSchema } from '@env-cli/wire';

import { invalid, Refused } from '../../calls/errors/refusal.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { timeMs } from '../../calls/requests/time.ts';
import type { CallerRights } from '../../calls/rights/caller-rights.ts';
import { forCluster } from '../../calls/rights/demand.ts';
import type { Member } from '../../member/member.ts';
import { canRevoke } from '../access/edit-rights.ts';
import { grantMessageOf } from '../access/grant-messages.ts';
import { tokenMessageOf } from '../access/token-page.ts';
import { placeOfService } from '../access/token-rights.ts';
import { mirrorsStoppedBy } from '../mirrors/rights/mirror-rights.ts';
import type { PeopleChanges } from './people-changes.ts';
import { credentialMessageOf, type PeopleView } from './people-messages.ts';
import { type Period, periodOf, readStolenValues, removeStolenValues } from './stolen-values.ts';

const keptTokensDaysMax = 7;
/** Each round ends all that exists, so a further one finds only what a thief has made meanwhile. */
const roundsMax = 20;
/** A client computes `since` from its own clock. */
const clockDifferenceMsMax = 60_000;

type RevocationOptions = Pick<PeopleEndRequest, 'since' | 'keepTokens'>;

/** The end of kept tokens in milliseconds since 1970, or 0 if they are deleted. */
export function keptUntilMsOf({ keepTokens }: Pick<RevocationOptions, 'keepTokens'>): number {
  const keptMs = keepTokens === undefined ? 0 : durationMs(keepTokens);
  if (keptMs < 0 || keptMs > keptTokensDaysMax * 86_400_000)
    throw invalid('keep_tokens', `must be at most ${keptTokensDaysMax} days`);
  return keptMs > 0 ? Math.ceil(Date.now() + keptMs) : 0;
}

/** For a request that revokes nothing. `neededField` would make it a revocation. */
export function requireNoRevocationOptions({ since, keepTokens }: RevocationOptions, neededField: string): void {
  if (since ?? keepTokens) throw invalid(since ? 'since' : 'keep_tokens', `needs ${neededField}`);
}

/** Ends the access that a stolen credential has given to other identities. The credential itself must end first. */
export class Revocation {
  readonly message: MessageInitShape<typeof PeopleRevocationSchema>;
  /** Whether the caller's own credential or role came from the stolen one. */
  readonly endsCaller: boolean;
  readonly #theft: Theft;
  readonly #period: Period;
  /** They stay as they were at the start, because the caller can revoke its own login. */
  readonly #rights: CallerRights;
  /** When the first of the made access was made, if the request has no `since`. */
  readonly #undecidedMs: number | null;

  constructor(snapshot: Snapshot, view: PeopleView, stolen: Pick<Theft, 'name' | 'id'>, options: RevocationOptions) {
    const [{ tables, rights }, keptUntilMs] = [snapshot, keptUntilMsOf(options)];
    this.#theft = { ...stolen, sinceMs: options.since === undefined ? 0 : timeMs(options.since, 'since'), keptUntilMs };
    if (this.#theft.sinceMs > view.nowMs + clockDifferenceMsMax) throw invalid('since', 'must not be in the future');
    this.#rights = rights;
    const found = readMadeAccess(tables, this.#theft, view.nowMs);
    const allowed = this.#allowedOf(found.made);
    // The open login links that the person has made end with the credential, whatever their age.
    const isShown = ({ person, credential: { kind, state, label } }: OwnedCredential): boolean =>
      kind === 'login-link' ? state === 'valid' && label !== stolen.name && label !== person.name : true;
    const tokens = allowed.tokens.map((token) => ({ ...token, untilMs: Math.min(token.untilMs, keptUntilMs || Infinity) }));
    const made = { ...allowed, tokens, credentials: allowed.credentials.filter(isShown) };
    this.#period = periodOf(tables, this.#theft);
    const values = readStolenValues(tables, this.#period);
    const firstMs = [
      ...values.map(({ row }) => row.changedMs),
      ...made.credentials.map(({ credential }) => credential.madeAtMs),
      ...made.tokens.map(({ madeAtMs }) => madeAtMs),
      ...made.memberships.map(({ addedAtMs }) => addedAtMs),
      ...[...made.grants, ...made.narrowedGrants].map(({ givenAtMs }) => givenAtMs),
    ].reduce((one, other) => Math.min(one, other), Infinity);
    this.#undecidedMs = options.since === undefined && firstMs < Infinity ? firstMs : null;
    const { principal } = rights.identity;
    this.endsCaller =
      made.credentials.some(({ credential }) => credential.id === view.loginId) ||
      made.tokens.some(({ service }) => `service:${service}` === principal) ||
      made.grants.some(({ subject, role }) => subject === principal && role === 'admin') ||
      (rights.granted.allowsCluster('administer') &&
        !rulesAfter(rights.rules, editsToEndMadeAccess(allowed, 0))
          .rightsOf(rights.identity, view.nowMs)
          .allowsCluster('administer'));
    this.message = {
      narrowedGrants: made.narrowedGrants.map(grantMessageOf),
      made: { ...madeMessageOf(view, made), personalEnvironments: values.length },
      left: madeMessageOf(view, this.#isAdministrator ? found.left : ownPartOf(found, allowed, stolen.name)),
      stoppedMirrors: mirrorsStoppedBy(snapshot, rights.rules, editsToEndMadeAccess(allowed, 0)),
    };
  }

  /** Throws `Refused` if the revocation would end the person's own earlier work, such as the tokens of production. */
  requireSince(): void {
    if (this.#undecidedMs !== null)
      throw new Refused({ code: 'since-required', name: this.#theft.name, firstMs: this.#undecidedMs });
  }

  /** It names no version of the rules, because a thief could then delay it for ever. A repeated request completes an interrupted one. */
  async finish(member: Member, changes: PeopleChanges, deadline: number): Promise<void> {
    const read = (): Promise<AccessEdit[]> =>
      member.read({ freshness: { kind: 'strong' }, appliedIndex: 0, deadline }, (tables) =>
        editsToEndMadeAccess(this.#allowedOf(readMadeAccess(tables, this.#theft, Date.now()).made), this.#theft.keptUntilMs),
      );
    for (let round = 0; round < roundsMax; round++) {
      const edits = await read();
      if (edits.length === 0) return await removeStolenValues(member, this.#period, deadline);
      for (let at = 0; at < edits.length; at += accessEditsMax)
        await changes.proposeAs(this.#rights.identity.principal, edits.slice(at, at + accessEditsMax), null, deadline);
    }
    throw new Refused({ code: 'too-busy', problem: 'further tokens or grants are still being made. Repeat the revocation' });
  }

  get #isAdministrator(): boolean {
    return this.#rights.allowsAll(() => forCluster('administer'));
  }

  /** A former administrator must not be able to log out the team by revoking an old login. */
  #allowedOf(made: EndingAccess): EndingAccess {
    const rights = this.#rights;
    if (this.#isAdministrator) return made;
    return {
      credentials: made.credentials.filter(({ person }) => person.name === rights.identity.principal),
      tokens: made.tokens.filter((token) => rights.allows('grant', placeOfService(token))),
      grants: made.grants.filter((grant) => canRevoke(rights, grant)),
      memberships: [],
      narrowedGrants: made.narrowedGrants.filter((grant) => canRevoke(rights, grant)),
    };
  }
}

/** What stays, as far as a person has made it directly, and so knows of it. */
function ownPartOf({ made, left }: ReturnType<typeof readMadeAccess>, ended: EndingAccess, name: string): MadeAccess {
  const endedRows = new Set<unknown>([...ended.tokens, ...ended.grants, ...ended.narrowedGrants]);
  return {
    credentials: [...made.credentials, ...left.credentials].filter(
      ({ person, credential: { kind, id, label } }) =>
        kind === 'login-link' && label === name && person.credentials.some(({ parent }) => parent === id),
    ),
    tokens: [...made.tokens, ...left.tokens].filter((token) => token.madeBy === name && !endedRows.has(token)),
    grants: [...made.grants, ...made.narrowedGrants, ...left.grants].filter(
      (grant) => grant.givenBy === name && !endedRows.has(grant),
    ),
    memberships: made.memberships.filter(({ origin }) => origin?.at(-1)?.principal === name),
  };
}

function madeMessageOf(
  view: PeopleView,
  { credentials, tokens, grants, memberships }: MadeAccess,
): Omit<MessageInitShape<typeof MadeAccessSchema>, '$typeName'> {
  return {
    credentials: credentials.map(({ person, credential }) => credentialMessageOf(view, person, credential)),
    tokens: tokens.map((token) => tokenMessageOf(view, token)),
    grants: grants.map(grantMessageOf),
    groups: [...Map.groupBy(memberships, ({ group }) => group)].map(([name, added]) => ({
      name,
      members: added.map(({ person }) => person),
    })),
  };
}
