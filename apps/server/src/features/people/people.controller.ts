import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import {
  type AccessEdit,
  editsOfRemoval,
  familyOf,
  loginLinkMs,
  loginLinksFrom,
  type Person,
  type PersonCredential,
  readCredential,
  readPeople,
  readPerson,
  removedTokensMax,
  rulesAfter,
} from '@env-cli/access';
import { formatLoginLink } from '@env-cli/connections';
import { refusalOfPersonEdit, personNameProblem } from '@env-cli/environments';
import { storedSubject } from '@env-cli/support';
import {
  type PeopleEndRequest,
  PeopleEndResponseSchema,
  type PeopleInviteRequest,
  PeopleInviteResponseSchema,
  type PeopleListRequest,
  PeopleListResponseSchema,
  type PeopleRemoveRequest,
  PeopleRemoveResponseSchema,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import { OPTIONS, type OptionValues } from '../../base/options/table.ts';
import { TLS, type TlsIdentity } from '../../base/tls/tls-identity.ts';
import type { CallContext } from '../../calls/admission/call-context.ts';
import { decodePageToken, encodePageToken, type PageScope } from '../../calls/cursors/page-token.ts';
import { invalid, Refused } from '../../calls/errors/refusal.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { issuerOf, type Snapshot } from '../../calls/reads/snapshot.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { type Demands, forCluster } from '../../calls/rights/demand.ts';
import { idOfToken } from '../../calls/rights/issuer-messages.ts';
import { loginIdOf, serviceTokenIdOf, TokenProofs } from '../../calls/rights/token-proofs.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { grantMessageOf, inputOf } from '../access/grant-messages.ts';
import { notesAboutGroups } from '../access/group-changes.ts';
import { tokenMessageOf } from '../access/token-page.ts';
import { whileRulesChange } from '../access/token-rights.ts';
import { mirrorsStoppedBy } from '../mirrors/rights/mirror-rights.ts';
import { newLoginLink, planInvitation, requireNewPerson } from './invitation.ts';
import { requireKnownIdentity } from './known-identity.ts';
import { loginWayOf } from './login-way.ts';
import { tokensMadeBy } from './made-tokens.ts';
import { PeopleChanges } from './people-changes.ts';
import { type PeopleView, personMessageOf, validAmong } from './people-messages.ts';
import { keptUntilMsOf, requireNoRevocationOptions, Revocation } from './revocation.ts';

const service = 'envcli.v1.People';
const pageRows = 50;
/** With the invitation and the end of a block, they fill one change. */
const [invitedGrantsMax, invitedGroupsMax] = [90, 8];

const administer: Demands = () => forCluster('administer');
const toInvite: Demands = () =>
  forCluster('administer').map((demand) => ({
    ...demand,
    neededFor: 'a login link of another person, or one with further options',
    nextStep: 'Ask an administrator',
  }));

/** The methods of `envcli.v1.People` that manage people. */
@Controller()
export class PeopleController {
  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(PeopleChanges) private readonly changes: PeopleChanges,
    @Inject(TokenProofs) private readonly proofs: TokenProofs,
    @Inject(OPTIONS) private readonly options: OptionValues,
    @Inject(TLS) private readonly tls: TlsIdentity | null,
  ) {}

  @GrpcMethod(service, 'Invite')
  async invite(request: PeopleInviteRequest, context: CallContext): Promise<Encoded> {
    const { name, groups, reset, claim, allowCertificate, reason } = request;
    const loginId = loginIdOf(context);
    const isOwn = loginId !== '' && name === context.principal;
    const { secret, stored } = newLoginLink(loginId || serviceTokenIdOf(context), request.loginHash);
    if (request.grants.length > invitedGrantsMax) throw invalid('grants', `can contain at most ${invitedGrantsMax} grants`);
    if (groups.length > invitedGroupsMax) throw invalid('groups', `can contain at most ${invitedGroupsMax} groups`);
    // The options would give a stolen login of an administrator a new term, or a certificate.
    if (isOwn && (reset || allowCertificate || request.grants.length + groups.length > 0))
      throw invalid(
        'name',
        'is your own, so the login link can only be for another device. For other options, ask another administrator',
      );
    if (!reset) requireNoRevocationOptions(request, 'reset');
    if (isOwn) this.changes.count(name);
    return await whileRulesChange(async () => {
      const plan = await this.#read(context, (snapshot, view) => {
        const { tables, rights } = snapshot;
        const { rules, version } = rights;
        if (!isOwn) rights.require(toInvite);
        // The grants would refuse the name too, but with the forms of all their subjects.
        const nameProblem = personNameProblem(name);
        if (nameProblem !== null) throw invalid('name', nameProblem);
        const common = { way: loginWayOf(this.options, this.tls), created: !rules.claims.has(name) };
        if (isOwn) {
          const { allowsCertificate } = rules.claims.get(name)!;
          const edits: AccessEdit[] = [{ ...stored, name, startsTerm: false, allowsCertificate, resets: false }];
          return { ...common, edits, notes: [], options: {}, revocation: null };
        }
        const grants = request.grants.map((grant, at) => inputOf({ ...grant, subject: name }, `grants[${at}]`));
        const { edits, notes } = planInvitation(tables, rules, { name, grants, groups, reset, claim, allowCertificate }, stored);
        const isAdministrator = rulesAfter(rules, edits).rightsOf(context.identity, Date.now()).allowsCluster('administer');
        if (name === context.principal && !(isAdministrator && (allowCertificate || !common.created)))
          throw invalid(
            'name',
            'is that of your certificate, which would lose its rights. Add --allow-certificate, and --grant admin if you have no such grant',
          );
        if (common.created) requireNoRevocationOptions(request, 'a person who exists');
        const revocation = reset && !common.created ? new Revocation(snapshot, view, { name, id: null }, request) : null;
        revocation?.requireSince();
        // The new login link would end with its author.
        if (revocation?.endsCaller)
          throw invalid(
            'since',
            `is before ${name} gave you your own access, which would end. Name a later time, or ask another administrator`,
          );
        if (!request.existing) requireNewPerson(rules, name);
        return { ...common, edits, notes, revocation, options: { version: version || null, reason, demands: toInvite } };
      });
      const expireTime = timestampFromMs(Date.now() + loginLinkMs[isOwn ? 'own' : 'ofAdministrator']);
      const header = await this.changes.propose(context, plan.edits, plan.options);
      const { way, created, notes, revocation } = plan;
      await revocation?.finish(this.member, this.changes, context.deadline);
      return responseOf(PeopleInviteResponseSchema, header, {
        url: formatLoginLink({ ...way, secret }),
        id: stored.id,
        expireTime,
        created,
        notes,
        ...(revocation && { revocation: revocation.message }),
      });
    });
  }

  @GrpcMethod(service, 'List')
  list({ name, pageToken }: PeopleListRequest, context: CallContext): Promise<Encoded> {
    const [issuer, scope] = [issuerOf(this.member), { method: 'People.List', request: [name] } satisfies PageScope];
    const after = pageToken === '' ? '' : decodePageToken(issuer, scope, pageToken).after;
    return this.#read(context, ({ header, tables, rights }, view) => {
      if (name !== '' && name !== context.principal) rights.require(() => forCluster('audit'));
      const only = name || (rights.allowsAll(() => forCluster('audit')) ? null : context.principal);
      const people =
        only === null ? readPeople(tables, after, pageRows) : rights.rules.claims.has(only) ? [readPerson(tables, only)!] : [];
      return responseOf(PeopleListResponseSchema, header, {
        people: people.map((person) => personMessageOf(view, person, name !== '')),
        nextPageToken:
          people.length < pageRows ? '' : encodePageToken(issuer, scope, { revision: 1, after: people.at(-1)!.name }),
      });
    });
  }

  @GrpcMethod(service, 'End')
  async end(request: PeopleEndRequest, context: CallContext): Promise<Encoded> {
    const { id: given, revoke: revokes, dryRun } = request;
    const isReset = request.person !== '';
    if (isReset && !(revokes && dryRun && given === '')) throw invalid('person', 'needs revoke and dry_run, and no id');
    if (!revokes) requireNoRevocationOptions(request, 'revoke');
    const id = given === '' ? loginIdOf(context) : idOfToken(given);
    const { header, plan } = await this.#read(context, (snapshot, view) => {
      const { tables, rights } = snapshot;
      const person = isReset
        ? rights.rules.claims.has(request.person) && readPerson(tables, request.person)
        : readCredential(tables, id)?.person;
      if (!person || !(person.name === context.principal || rights.allowsAll(administer)))
        return { header: snapshot.header, plan: null };
      const { name, credentials } = person;
      const family = isReset ? new Set(credentials.map((each) => each.id)) : revokes ? familyOf(person, id) : new Set([id]);
      const own = credentials.filter((each) => family.has(each.id));
      const ended = [
        ...validAmong(view, person, own),
        ...(revokes ? readPeople(tables) : []).flatMap((other) =>
          other.name === name ? [] : validAmong(view, other, loginLinksFrom(other, family)),
        ),
      ];
      const revocation = revokes ? new Revocation(snapshot, view, { name, id: isReset ? null : id }, request) : null;
      return { header: snapshot.header, plan: { name, ended, revocation, isDone: !revokes && own[0]!.state !== 'valid' } };
    });
    if (plan === null) return responseOf(PeopleEndResponseSchema, header, {});
    const { name, ended, revocation, isDone } = plan;
    const result = { found: true, ended, ...(revocation && { revocation: revocation.message }) };
    if (dryRun || isDone) return responseOf(PeopleEndResponseSchema, header, result);
    revocation?.requireSince();
    const isOwn = name === context.principal;
    if (isOwn) this.changes.count(name);
    const after = await this.changes.propose(
      context,
      [{ kind: 'end-credential', name, id, revokes }],
      isOwn ? {} : { demands: administer },
    );
    await revocation?.finish(this.member, this.changes, context.deadline);
    return responseOf(PeopleEndResponseSchema, after, result);
  }

  @GrpcMethod(service, 'Remove')
  async remove(request: PeopleRemoveRequest, context: CallContext): Promise<Encoded> {
    const { subject, dryRun, reason } = request;
    const name = storedSubject(subject);
    const tokensUntilMs = keptUntilMsOf(request);
    // The block would store it.
    if (name.includes('envcli_')) throw invalid('subject', 'must be a name, and not a token or a login link');
    if (name === context.principal) throw invalid('subject', 'is your own name. Ask another administrator');
    const malformed = refusalOfPersonEdit({ kind: 'remove-identity', name, tokenIds: [], tokensUntilMs });
    if (malformed?.code === 'invalid') throw new Refused(malformed);
    // The version makes sure that the person has made no further token meanwhile.
    return await whileRulesChange(async () => {
      const { header, version, tokenIds, result } = await this.#read(context, (snapshot, view) => {
        const { tables, rights } = snapshot;
        const { rules } = rights;
        requireKnownIdentity(snapshot, name);
        const [tokens, people] = [tokensMadeBy(tables, name).slice(0, removedTokensMax), readPeople(tables)];
        const ids = new Set(tokens.map(({ id }) => id));
        const isByToken = ({ parent }: PersonCredential): boolean => ids.has(parent);
        const endedOf = ({ name: owner, credentials }: Person): PersonCredential[] =>
          credentials.filter(
            (each) =>
              owner === name || (each.kind === 'login-link' && each.label === name) || (tokensUntilMs === 0 && isByToken(each)),
          );
        const isInvited = (person: Person): boolean =>
          person.madeBy === name || hasUsedLoginLinkOf(person, name) || person.credentials.some(isByToken);
        return {
          header: snapshot.header,
          version: rights.version,
          tokenIds: [...ids],
          result: {
            person: rules.claims.has(name),
            ended: people.flatMap((person) => validAmong(view, person, endedOf(person))),
            revoked: rules.grants.filter((grant) => grant.subject === name).map(grantMessageOf),
            tokens: tokens.map((token) => tokenMessageOf(view, token)),
            stoppedMirrors: mirrorsStoppedBy(snapshot, rules, editsOfRemoval(rules, name)),
            invited: people.filter((person) => person.name !== name && isInvited(person)).map((person) => person.name),
            groups: [...rules.ownGroupsOf({ principal: name, groups: [] })],
            notes: notesAboutGroups(tables, rules, [{ kind: 'remove-identity', name, tokenIds: [], tokensUntilMs }]),
          },
        };
      });
      if (dryRun) return responseOf(PeopleRemoveResponseSchema, header, result);
      const edit = { kind: 'remove-identity', name, tokenIds, tokensUntilMs } as const;
      return responseOf(
        PeopleRemoveResponseSchema,
        await this.changes.propose(context, [edit], { version: version || null, reason }),
        result,
      );
    });
  }

  #read<T>(context: CallContext, work: (snapshot: Snapshot, view: PeopleView) => T): Promise<T> {
    return this.reads.readLocal(context, { freshness: { kind: 'strong' }, appliedIndex: 0 }, (snapshot) => {
      const { tables, rights } = snapshot;
      const moment = { nowMs: Date.now(), epoch: this.member.identity.epoch };
      return work(snapshot, { ...moment, tables, rules: rights.rules, uses: this.proofs.uses, loginId: loginIdOf(context) });
    });
  }
}

/** The author of a login link can have used it itself. */
function hasUsedLoginLinkOf({ credentials }: Person, author: string): boolean {
  return credentials.some(({ id, kind, label, origin }) =>
    kind === 'login-link'
      ? label === author && credentials.some(({ parent }) => parent === id)
      : origin?.at(-1)?.principal === author,
  );
}
