import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type { IdentityLimit, Issuer, ProofEdit } from '@env-cli/access';
import { issuerProblem, type IssuerSettings, parseServiceToken, signingAlgorithms } from '@env-cli/identity';
import { unreachable } from '@env-cli/support';
import type {
  AccessEdit as EditMessage,
  AccessIdentityLimitSchema,
  AccessIssuer as IssuerMessage,
  AccessIssuerSchema,
} from '@env-cli/wire';

import { invalid } from '../errors/refusal.ts';
import { timeMs } from '../requests/time.ts';

type ProofMessage = Extract<EditMessage['edit'], { readonly case: 'setIssuer' | 'deleteIssuer' | 'limitIdentity' }>;

const tokenAgeDefaultS = 3_600;

/** The names of settings in the API, where they differ from those in the code only by their form. */
const fieldNames: Readonly<Record<keyof IssuerSettings, string>> = {
  name: 'name',
  url: 'url',
  audiences: 'audiences',
  algorithms: 'algorithms',
  requiredClaims: 'required_claims',
  subjects: 'subjects',
  groupsClaim: 'groups_claim',
  tokenAgeMaxS: 'token_age_max_seconds',
  keys: 'keys',
  keysUrl: 'keys_url',
  ca: 'ca',
  clientId: 'client_id',
  publicClientSecret: 'public_client_secret',
  scopes: 'scopes',
};

/** The settings that are stored for an issuer. The API has checked them. */
export function settingsOf({ settings }: Issuer): IssuerSettings {
  return JSON.parse(settings) as IssuerSettings;
}

export function issuerMessageOf(issuer: Issuer): MessageInitShape<typeof AccessIssuerSchema> {
  const { tokenAgeMaxS, requiredClaims, audiences, algorithms, subjects, scopes, ...rest } = settingsOf(issuer);
  return {
    ...rest,
    audiences: [...audiences],
    algorithms: [...algorithms],
    subjects: [...subjects],
    scopes: [...scopes],
    tokenAgeMaxSeconds: tokenAgeMaxS,
    requiredClaims: requiredClaims.map(({ claim, values }) => ({ claim, values: [...values] })),
  };
}

export function limitMessageOf(limit: IdentityLimit): MessageInitShape<typeof AccessIdentityLimitSchema> {
  const { principal: subject, blocked, issuedAfterMs } = limit;
  return { subject, blocked, ...(issuedAfterMs === 0 ? {} : { issuedAfter: timestampFromMs(issuedAfterMs) }) };
}

/** The id that a request names. It can be a whole token, which must not reach a log. Empty for any other text. */
export function idOfToken(text: string): string {
  return parseServiceToken(text)?.id ?? (/^[0-9A-Za-z]{1,32}$/.test(text) ? text : '');
}

/** Converts a change of the issuers or of the limits of an identity. */
export function proofEditOf(edit: ProofMessage, field: string): ProofEdit {
  switch (edit.case) {
    case 'setIssuer': {
      const settings = checkedSettings(edit.value, `${field}.set_issuer`);
      return { kind: 'set-issuer', issuer: { name: settings.name, settings: JSON.stringify(settings) } };
    }
    case 'deleteIssuer':
      return { kind: 'delete-issuer', name: edit.value };
    case 'limitIdentity': {
      const { subject: principal, blocked, issuedAfter } = edit.value;
      const issuedAfterMs = issuedAfter === undefined ? 0 : timeMs(issuedAfter, `${field}.limit_identity.issued_after`);
      return { kind: 'limit-identity', limit: { principal, blocked, issuedAfterMs } };
    }
    default:
      return unreachable(edit);
  }
}

function checkedSettings(message: IssuerMessage, field: string): IssuerSettings {
  const { name, url, audiences, subjects, groupsClaim, keys, keysUrl, ca, clientId, publicClientSecret, scopes } = message;
  const algorithms = message.algorithms.map((algorithm) => {
    const known = signingAlgorithms.find((each) => each === algorithm);
    if (known === undefined) throw invalid(`${field}.algorithms`, `must be some of ${signingAlgorithms.join(', ')}`);
    return known;
  });
  const settings: IssuerSettings = {
    name,
    url,
    audiences,
    algorithms,
    requiredClaims: message.requiredClaims.map(({ claim, values }) => ({ claim, values })),
    subjects,
    groupsClaim,
    tokenAgeMaxS: message.tokenAgeMaxSeconds === 0 ? tokenAgeDefaultS : message.tokenAgeMaxSeconds,
    keys,
    keysUrl,
    ca,
    clientId,
    ...(publicClientSecret !== '' && { publicClientSecret }),
    scopes,
  };
  const problem = issuerProblem(settings);
  if (problem !== null) throw invalid(`${field}.${fieldNames[problem.field]}`, problem.problem);
  return settings;
}
