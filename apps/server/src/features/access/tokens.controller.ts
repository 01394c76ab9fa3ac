import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { type AccessEdit, everyNamespace, readCredential, readToken, type ServiceToken } from '@env-cli/access';
import { createServiceToken, claimsOf, secretHashOf } from '@env-cli/identity';
import { isLoopbackHost } from '@env-cli/support';
import {
  type AccessCreateTokenRequest,
  AccessCreateTokenResponseSchema,
  type AccessDeleteTokenRequest,
  AccessDeleteTokenResponseSchema,
  type AccessIssuersRequest,
  AccessIssuersResponseSchema,
  type AccessLoginOptionsRequest,
  AccessLoginOptionsResponseSchema,
  type AccessTestTokenRequest,
  AccessTestTokenResponseSchema,
  type AccessTokensRequest,
  AccessTokensResponseSchema,
} from '@env-cli/wire';
import { Controller, Inject } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';

import { OPTIONS, type OptionValues } from '../../base/options/table.ts';
import { TLS, type TlsIdentity } from '../../base/tls/tls-identity.ts';
import type { CallContext } from '../../calls/admission/call-context.ts';
import { decodePageToken, encodePageToken, type PageScope } from '../../calls/cursors/page-token.ts';
import { invalid } from '../../calls/errors/refusal.ts';
import { Reads } from '../../calls/reads/reads.ts';
import { headerOf, issuerOf, type Snapshot } from '../../calls/reads/snapshot.ts';
import { pageSize } from '../../calls/requests/integers.ts';
import { defaultNamespace, namespaceOf } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { timeMs } from '../../calls/requests/time.ts';
import { responseOf } from '../../calls/responses/response.ts';
import type { Header } from '../../calls/responses/response-header.ts';
import { AccessControl } from '../../calls/rights/access-control.ts';
import type { CallerRights } from '../../calls/rights/caller-rights.ts';
import type { Demand } from '../../calls/rights/demand.ts';
import { idOfToken, issuerMessageOf, limitMessageOf, settingsOf } from '../../calls/rights/issuer-messages.ts';
import { demandsOfListedToken } from '../../calls/rights/policy-demands.ts';
import { TokenProofs } from '../../calls/rights/token-proofs.ts';
import { Writes } from '../../calls/writes/writes.ts';
import { MEMBER, type Member } from '../../member/member.ts';
import { accessChangeOf } from './access-change.ts';
import { tokenMessageOf, tokenPage } from './token-page.ts';
import { placeOfService, requireRightsOfService, whileRulesChange } from './token-rights.ts';

const service = 'envcli.v1.Access';
const listSize = { default: 1_000, max: 1_000 } as const;
const dayMs = 86_400_000;
const tokenAgeDefaultMs = 30 * dayMs;
const tokenAgeMaxDays = 365;

/** The methods of `envcli.v1.Access` for tokens of services and issuers. */
@Controller()
export class TokensController {
  /** Creations that name a version of the rules run one after another, because each of them would make the others start again. */
  #lastCreation: Promise<unknown> = Promise.resolve();

  constructor(
    @Inject(MEMBER) private readonly member: Member,
    @Inject(Reads) private readonly reads: Reads,
    @Inject(Writes) private readonly writes: Writes,
    @Inject(AccessControl) private readonly access: AccessControl,
    @Inject(TokenProofs) private readonly proofs: TokenProofs,
    @Inject(OPTIONS) private readonly options: OptionValues,
    @Inject(TLS) private readonly tls: TlsIdentity | null,
  ) {}

  @GrpcMethod(service, 'CreateToken')
  async createToken(request: AccessCreateTokenRequest, context: CallContext): Promise<Encoded> {
    const nowMs = Date.now();
    const untilMs = request.expireTime === undefined ? nowMs + tokenAgeDefaultMs : timeMs(request.expireTime, 'expire_time');
    if (untilMs <= nowMs || untilMs > nowMs + tokenAgeMaxDays * dayMs)
      throw invalid('expire_time', `must be in the future, and at most ${tokenAgeMaxDays} days from now`);
    const created = createServiceToken();
    const token = {
      id: created.id,
      service: `${namespaceOf(request)}/${request.service}`,
      secretHash: secretHashOf(created),
      untilMs,
    };
    const { access } = this;
    const attempt = async (): Promise<{ readonly header: Header }> => {
      const [rights, ofListed] = await this.#read(
        context,
        'strong',
        (snapshot) => [snapshot.rights, demandsOfListedToken(snapshot.tables, token.service)] as const,
      );
      const required = (): void => {
        const newest = access.rightsOf(context.identity);
        newest.require(() => [{ verb: 'grant', reach: 'one', ...placeOfService(token) }, ...ofListed]);
        requireCreation(newest, token);
      };
      rights.require(() => ofListed);
      requireCreation(rights, token);
      const hasEveryRight = !rights.isLimited || rights.granted.lastingUntil(untilMs).allowsCluster('administer');
      return await this.#change(
        context,
        { kind: 'create-token', token },
        request.reason,
        required,
        hasEveryRight ? null : rights.version,
      );
    };
    const known = access.rightsOf(context.identity);
    const isPinned = known.isLimited && !known.granted.allowsCluster('administer');
    const creation = isPinned ? this.#lastCreation.then(() => whileRulesChange(attempt)) : whileRulesChange(attempt);
    if (isPinned) this.#lastCreation = creation.catch(() => undefined);
    const { header } = await creation;
    return responseOf(AccessCreateTokenResponseSchema, header, {
      id: created.id,
      token: created.text,
      expireTime: timestampFromMs(untilMs),
    });
  }

  @GrpcMethod(service, 'DeleteToken')
  async deleteToken(request: AccessDeleteTokenRequest, context: CallContext): Promise<Encoded> {
    const id = idOfToken(request.id);
    const found = await this.#read(context, 'strong', ({ tables }) => readToken(tables, id));
    if (found === null && (await this.#read(context, 'any', ({ tables }) => readCredential(tables, id))) !== null)
      throw invalid('id', `belongs to a person, and not to a service. Run 'env-cli people revoke ${id}'`);
    const demands = (): readonly Demand[] => (found === null ? [] : [{ verb: 'grant', reach: 'one', ...placeOfService(found) }]);
    const required = (): void => this.access.rightsOf(context.identity).require(demands);
    required();
    this.access.limitRemovals(context.identity);
    const { header, changed } = await this.#change(context, { kind: 'delete-token', id }, request.reason, required);
    return responseOf(AccessDeleteTokenResponseSchema, header, { deleted: changed });
  }

  @GrpcMethod(service, 'Tokens')
  tokens(request: AccessTokensRequest, context: CallContext): Promise<Encoded> {
    const namespace = request.namespace === everyNamespace ? everyNamespace : namespaceOf(request);
    const rowsMax = pageSize(request.pageSize, listSize.default, listSize.max);
    const scope: PageScope = { method: 'Access.Tokens', request: [namespace, request.service] };
    const issuer = issuerOf(this.member);
    const after = request.pageToken === '' ? null : positionIn(decodePageToken(issuer, scope, request.pageToken).after);
    return this.#read(context, 'strong', ({ header, rights, tables }) => {
      // A page of other tokens would name their services in `nextPageToken`.
      const paths =
        request.service === ''
          ? rights.rangesOf('grant', { namespace, name: '' })
          : [{ names: request.service, isPrefix: false }];
      const services = paths.map(({ names, isPrefix }) => ({
        names: namespace === everyNamespace ? names : `${namespace}/${names}`,
        isPrefix,
      }));
      const { page, last } = tokenPage(tables, services, after, rowsMax);
      return responseOf(AccessTokensResponseSchema, header, {
        tokens: page.map((token) => tokenMessageOf({ tables, rules: rights.rules, uses: this.proofs.uses }, token)),
        nextPageToken: last === null ? '' : encodePageToken(issuer, scope, { revision: 1, after: `${last.service} ${last.id}` }),
      });
    });
  }

  @GrpcMethod(service, 'Issuers')
  issuers(_request: AccessIssuersRequest, context: CallContext): Promise<Encoded> {
    return this.#read(context, 'strong', ({ header }) => {
      const { issuers, identityLimits } = this.access.rules;
      return responseOf(AccessIssuersResponseSchema, header, {
        issuers: issuers.map(issuerMessageOf),
        limits: identityLimits.map(limitMessageOf),
      });
    });
  }

  @GrpcMethod(service, 'TestToken')
  async testToken({ token }: AccessTestTokenRequest, context: CallContext): Promise<Encoded> {
    const verdict = await this.proofs.test(token);
    const claims = claimsOf(token) ?? '';
    return this.#read(context, 'any', ({ header }) => {
      if (verdict.kind !== 'accepted')
        return responseOf(AccessTestTokenResponseSchema, header, { problem: problemOf(verdict), claims });
      const { principal, groups, endMs } = verdict.identity;
      const expireTime = timestampFromMs(endMs);
      return responseOf(AccessTestTokenResponseSchema, header, { principal, groups: [...groups], expireTime, claims });
    });
  }

  @GrpcMethod(service, 'LoginOptions')
  loginOptions(_request: AccessLoginOptionsRequest, context: CallContext): Promise<Encoded> {
    return this.#read(context, 'any', ({ header }) =>
      responseOf(AccessLoginOptionsResponseSchema, header, {
        options: this.access.rules.issuers
          .map(settingsOf)
          .filter(({ clientId }) => clientId !== '')
          .map(({ name, url, clientId, scopes, groupsClaim, publicClientSecret = '' }) => ({
            issuer: name,
            url,
            clientId,
            scopes: [...scopes],
            groupsClaim,
            publicClientSecret,
          })),
        certificateRequired: this.tls !== null && this.options['security.client_certificates'] === 'required',
        httpPort: this.options['http.listen']?.port ?? 0,
        proxyUrl: this.options['http.plain_from_proxy'] ? new URL(this.options['http.public_url']).origin : '',
        people: this.options['security.people'] && this.access.rules.claims.size > 0,
        publicUrl: this.options['http.public_url'] && new URL(this.options['http.public_url']).origin,
        httpLoopback: isLoopbackHost(this.options['http.listen']?.host ?? ''),
      }),
    );
  }

  async #change(
    context: CallContext,
    edit: AccessEdit,
    reason: string,
    required: () => void,
    version: number | null = null,
  ): Promise<{ readonly header: Header; readonly changed: boolean }> {
    const { access, member, writes } = this;
    const body = accessChangeOf(member, context, [edit], version);
    const done = await writes.propose(context, body, { namespace: defaultNamespace, session: null, reason }, required);
    // The next request to this member is checked by the new rules.
    await access.refresh('any', done.appliedIndex);
    return { header: headerOf(member, done.appliedIndex, done.revision), changed: done.changed };
  }

  #read<T>(context: CallContext, kind: 'any' | 'strong', work: (snapshot: Snapshot) => T): Promise<T> {
    return this.reads.readLocal(context, { freshness: { kind }, appliedIndex: 0 }, work);
  }
}

/** A token must neither outlast nor exceed the rights of its creator. */
function requireCreation(rights: CallerRights, token: Pick<ServiceToken, 'service' | 'untilMs'>): void {
  if (rights.isLimited && !rights.granted.lastingUntil(token.untilMs).allows('grant', placeOfService(token)))
    throw invalid('expire_time', 'must not be later than the end of your own right "grant" for the service');
  requireRightsOfService(rights, token);
}

function positionIn(after: string): { readonly service: string; readonly id: string } {
  const [name = '', id = ''] = after.split(' ');
  return { service: name, id };
}

function problemOf(verdict: { readonly kind: string; readonly why?: string; readonly issuer?: string }): string {
  switch (verdict.kind) {
    case 'expired':
      return 'the token has expired';
    case 'keys-away':
      return `the member has no keys of the issuer ${verdict.issuer ?? ''}: check that it can reach the issuer`;
    case 'busy':
      return 'too many tokens are being verified: try again';
    default:
      return verdict.why ?? '';
  }
}
