import { hash } from 'node:crypto';

import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import {
  canAddPasskey,
  loginFor,
  type LoginLink,
  type LoginObstacle,
  type Moment,
  obstacleOfCredential,
  type Passkey,
  type Person,
  type PersonCredential,
  readCredential,
  readPerson,
} from '@env-cli/access';
import { hasHostName } from '@env-cli/connections';
import { refusalOfPersonEdit } from '@env-cli/environments';
import { deriveServiceToken, isSecretOf, parseServiceToken, secretHashOf } from '@env-cli/identity';
import { readProgress } from '@env-cli/keyspace';
import { equalBytes } from '@env-cli/support';
import {
  type PeopleAddPasskeyRequest,
  PeopleAddPasskeyResponseSchema,
  type PeopleDescribeLoginLinkRequest,
  PeopleDescribeLoginLinkResponseSchema,
  type PeopleLogInRequest,
  PeopleLogInResponseSchema,
  type PeopleNewPasskeyRequest,
  PeopleNewPasskeyResponseSchema,
  type PeoplePasskeyChallengeRequest,
  PeoplePasskeyChallengeResponseSchema,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import { OPTIONS, type OptionValues } from '../../base/options/table.ts';
import { afterCommit, type CallContext } from '../../calls/admission/call-context.ts';
import { addressCaller } from '../../calls/admission/client-address.ts';
import { ForwardProofs } from '../../calls/admission/forward-proof.ts';
import { AUDIT, type Audit } from '../../calls/audit/audit.ts';
import { callerIn } from '../../calls/audit/caller.ts';
import { invalid, Refused } from '../../calls/errors/refusal.ts';
import { Reads } from '../../calls/reads/reads.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { AccessControl } from '../../calls/rights/access-control.ts';
import { loginIdOf, TokenProofs } from '../../calls/rights/token-proofs.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { hasLostAuthor } from './login-link-author.ts';
import { requirePeople } from './login-way.ts';
import { idOfPasskey, parsePasskeyResponse, Passkeys } from './passkeys.ts';
import { PeopleChanges } from './people-changes.ts';

const service = 'envcli.v1.People';
const loginSecretBytes = 32;

interface Source<Credential extends PersonCredential> {
  readonly person: Person;
  readonly credential: Credential;
}

const refused = (obstacle: LoginObstacle): Refused => new Refused({ code: 'login-refused', obstacle });

/** The methods of `envcli.v1.People` that give logins. A caller without a valid secret or signature causes no log entry. */
@Controller()
export class LoginsController {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(PeopleChanges) private readonly changes: PeopleChanges,
    @Inject(AccessControl) private readonly access: AccessControl,
    @Inject(TokenProofs) private readonly proofs: TokenProofs,
    @Inject(ForwardProofs) private readonly keys: ForwardProofs,
    @Inject(AUDIT) private readonly audit: Audit,
    @Inject(OPTIONS) private readonly options: OptionValues,
  ) {}

  @GrpcMethod(service, 'DescribeLoginLink')
  async describeLoginLink({ secret }: PeopleDescribeLoginLinkRequest, context: CallContext): Promise<Encoded> {
    const { person, credential } = await this.#loginLinkOf(secret, context);
    const obstacle = obstacleOfCredential(person, credential, this.#moment);
    if (obstacle !== null) throw refused(obstacle);
    const facts = { name: person.name, invitedBy: credential.label, expireTime: timestampFromMs(credential.untilMs) };
    return await this.#read(context, 0, ({ header }) => responseOf(PeopleDescribeLoginLinkResponseSchema, header, facts));
  }

  @GrpcMethod(service, 'LogIn')
  async logIn({ proof, loginSecret, label, browser }: PeopleLogInRequest, context: CallContext): Promise<Encoded> {
    if (loginSecret.length !== loginSecretBytes) throw invalid('login_secret', `must have ${loginSecretBytes} random bytes`);
    if (proof.case === undefined) throw invalid('login_link_secret', 'must be set, unless passkey_response is');
    const source =
      proof.case === 'passkeyResponse'
        ? await this.#passkeyOf(proof.value, context)
        : { ...(await this.#loginLinkOf(proof.value, context)), challengeVersion: 0 };
    const { person, credential, challengeVersion } = source;
    const { name } = person;
    if (
      credential.kind === 'login-link' &&
      credential.loginHash.length > 0 &&
      !equalBytes(credential.loginHash, hash('sha256', loginSecret, 'buffer'))
    )
      throw refused('other-program');
    const token = deriveServiceToken(Buffer.concat([Buffer.from(`login ${credential.id} `), loginSecret]));
    const client = browser ? 'browser' : 'command-line';
    const edit = {
      kind: 'log-in',
      name,
      id: token.id,
      parent: credential.id,
      secretHash: secretHashOf(token),
      client,
      label,
      challengeVersion,
    } as const;
    const malformed = refusalOfPersonEdit(edit);
    if (malformed?.code === 'invalid') throw new Refused(malformed);
    const planned = loginFor(person, edit, this.#moment);
    if (typeof planned === 'string') throw refused(planned);
    this.audit.require();
    this.changes.count(name);
    // A repeated request is proposed too, because this member can have missed the end of its login.
    const { appliedIndex } = await this.changes.proposeAs(name, [edit], null, context.deadline);
    const caller = callerIn({ ...context, principal: name, proof: `${credential.kind} ${credential.id}` });
    this.audit.record({ ...caller, verb: 'authenticate', outcome: 'allowed', object: `login ${token.id}` });
    return await this.#read(afterCommit(context), appliedIndex, ({ header, tables }) => {
      const login = readCredential(tables, token.id)?.credential;
      if (login?.state !== 'valid') throw refused('ended');
      return responseOf(PeopleLogInResponseSchema, header, {
        name,
        token: token.text,
        expireTime: timestampFromMs(login.untilMs),
      });
    });
  }

  @GrpcMethod(service, 'PasskeyChallenge')
  async passkeyChallenge(_request: PeoplePasskeyChallengeRequest, context: CallContext): Promise<Encoded> {
    const [header, version] = await this.#read(context, 0, (snapshot) => [snapshot.header, snapshot.rights.version] as const);
    return responseOf(PeoplePasskeyChallengeResponseSchema, header, {
      options: JSON.stringify(await this.#passkeys.loginOptions(version)),
    });
  }

  @GrpcMethod(service, 'NewPasskey')
  async newPasskey(_request: PeopleNewPasskeyRequest, context: CallContext): Promise<Encoded> {
    const loginId = requireLogin(context);
    const [header, person] = await this.#read(
      context,
      0,
      (snapshot) => [snapshot.header, readPerson(snapshot.tables, context.principal)] as const,
    );
    requirePasskeyProof(person, loginId);
    const existing =
      person?.credentials.filter((each): each is Passkey => each.kind === 'passkey' && each.state === 'valid') ?? [];
    const options = await this.#passkeys.creationOptions(context.principal, loginId, existing);
    return responseOf(PeopleNewPasskeyResponseSchema, header, { options: JSON.stringify(options) });
  }

  @GrpcMethod(service, 'AddPasskey')
  async addPasskey(request: PeopleAddPasskeyRequest, context: CallContext): Promise<Encoded> {
    const [parent, name] = [requireLogin(context), context.principal];
    this.changes.count(name);
    const response = parsePasskeyResponse(request.response);
    const passkey = response && (await this.#passkeys.verifyCreation(response, parent));
    if (passkey === null) throw invalid('response', 'is invalid or too old, or the device has not verified you. Try again');
    const person = await this.reads.readLocal(context, { freshness: { kind: 'strong' }, appliedIndex: 0 }, ({ tables }) =>
      readPerson(tables, name),
    );
    // The response to an earlier attempt can have been lost.
    if (!person?.credentials.some(({ id }) => id === passkey.id)) requirePasskeyProof(person, parent);
    const header = await this.changes
      .propose(context, [{ kind: 'add-passkey', name, parent, label: request.label, ...passkey }])
      .catch((error: unknown) => {
        // The caller's own login is not the problem.
        throw error instanceof Refused && error.refusal.code === 'login-refused'
          ? invalid('response', 'names a passkey that was used before. Create a new one')
          : error;
      });
    return responseOf(PeopleAddPasskeyResponseSchema, header, { id: passkey.id });
  }

  async #loginLinkOf(secret: string, context: CallContext): Promise<Source<LoginLink>> {
    const parsed = parseServiceToken(secret);
    return await this.#find<LoginLink>(
      parsed?.id,
      context,
      (each) => each.kind === 'login-link' && isSecretOf(parsed!, each.secretHash),
    );
  }

  async #passkeyOf(text: string, context: CallContext): Promise<Source<Passkey> & { readonly challengeVersion: number }> {
    const [passkeys, response] = [this.#passkeys, parsePasskeyResponse(text)];
    const source = await this.#find<Passkey>(
      response ? idOfPasskey(response.id) : undefined,
      context,
      ({ kind }) => kind === 'passkey',
    );
    const challengeVersion = await passkeys.verifyLogin(response!, source.credential);
    if (challengeVersion === null) throw refused('challenge');
    return { ...source, challengeVersion };
  }

  async #find<Credential extends PersonCredential>(
    id: string | undefined,
    context: CallContext,
    matches: (credential: PersonCredential) => boolean,
  ): Promise<Source<Credential>> {
    requirePeople(this.options);
    if (id === undefined) throw refused('unknown');
    const found = await this.proofs.lookUp(addressCaller(context.clientAddress()), (tables) => {
      this.access.follow(tables, readProgress(tables).accessVersion);
      const source = readCredential(tables, id);
      if (source === null || !matches(source.credential)) return 'unknown';
      return { ...(source as Source<Credential>), hasEnded: hasLostAuthor(tables, this.access.rules, source.credential) };
    });
    if (typeof found === 'string') throw refused(found);
    if (found.hasEnded || !this.access.rules.acceptsProof(found.person.name, found.credential.madeAtMs)) throw refused('ended');
    return found;
  }

  get #moment(): Moment {
    return { nowMs: Date.now(), epoch: this.member.identity.epoch };
  }

  get #passkeys(): Passkeys {
    requirePeople(this.options);
    const url = URL.parse(this.options['http.public_url']);
    if (url === null || !hasHostName(url)) throw new Refused({ code: 'logins-unavailable', cause: 'no-host-name' });
    const { clusterId, epoch } = this.member.identity;
    const key = this.keys.keyFor(`env-cli challenges of passkeys, 1, epoch ${epoch}`);
    if (key === null) throw new Refused({ code: 'not-bootstrapped' });
    return new Passkeys({ url, key, clusterId });
  }

  #read<T>(context: CallContext, appliedIndex: number, work: (snapshot: Snapshot) => T): Promise<T> {
    return this.reads.readLocal(context, { freshness: { kind: 'any' }, appliedIndex }, work);
  }
}

function requirePasskeyProof(person: Person | null, loginId: string): void {
  if (person === null || !canAddPasskey(person, loginId, Date.now())) throw new Refused({ code: 'passkey-unproven' });
}

function requireLogin(context: CallContext): string {
  const loginId = loginIdOf(context);
  if (loginId === '') throw invalid('authorization', "must be the login of a person. Use a login link of 'env-cli invite NAME'");
  return loginId;
}
