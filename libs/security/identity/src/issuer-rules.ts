import { X509Certificate } from 'node:crypto';

import { audiencesOf, type IssuerSettings, signingAlgorithms } from './issuer.ts';
import { type IssuerPreset, issuerPresets } from './issuer-presets.ts';
import { claimsOfTemplate } from './subject.ts';

/** The names of other kinds of principals. */
const reservedNames = ['group', 'member', 'service', 'spiffe'];
const namePattern = /^[a-z][a-z0-9-]{0,62}$/;

/** Length of all settings of an issuer in bytes. A key set with ten RSA keys needs 5 KiB. */
export const issuerBytesMax = 64 * 1024;
/** Number of elements in each list of the settings. */
const listLengthMax = 32;
/** Managed identities of Azure have the longest tokens. */
const { tokenAgeMaxS } = issuerPresets.azure;

/** A setting that cannot be used. */
export interface IssuerProblem {
  readonly field: keyof IssuerSettings;
  /** Follows the name of the field in a sentence. */
  readonly problem: string;
}

/** Returns the first problem in the settings of an issuer. Null if there is none. */
export function issuerProblem(issuer: IssuerSettings): IssuerProblem | null {
  const { name, url, audiences, algorithms, requiredClaims, subjects, keys, keysUrl, ca, scopes } = issuer;
  if (!namePattern.test(name)) return { field: 'name', problem: 'must consist of lower-case letters, digits and hyphens' };
  if (reservedNames.includes(name))
    return { field: 'name', problem: `cannot be ${name}, because other identities start with it` };
  if (!isHttps(url)) return { field: 'url', problem: 'must be an address that starts with https://' };
  if (keysUrl !== '' && !isHttps(keysUrl)) return { field: 'keysUrl', problem: 'must be an address that starts with https://' };
  if (audiencesOf(issuer).length === 0 || audiences.includes(''))
    return { field: 'audiences', problem: 'must name the recipient of the tokens, or tokens for other services are accepted' };
  if (algorithms.length === 0 || algorithms.some((algorithm) => !signingAlgorithms.includes(algorithm)))
    return { field: 'algorithms', problem: `must be some of ${signingAlgorithms.join(', ')}` };
  if (subjects.length === 0 || subjects.some((template) => claimsOfTemplate(template).length === 0))
    return { field: 'subjects', problem: 'must contain the name of a claim in braces, such as {sub}' };
  if (
    requiredClaims.some(({ claim, values }) => claim === '' || values.length === 0 || values.some((value) => /^\**$/.test(value)))
  )
    return { field: 'requiredClaims', problem: 'must have the form CLAIM=VALUE' };
  if (issuer.publicClientSecret !== undefined && issuer.clientId === '')
    return { field: 'publicClientSecret', problem: 'needs a client id' };
  const lists = { audiences, requiredClaims, subjects, scopes } as const;
  for (const [field, { length }] of Object.entries(lists))
    if (length > listLengthMax)
      return { field: field as keyof typeof lists, problem: `can have at most ${listLengthMax} elements` };
  if (!(issuer.tokenAgeMaxS >= 60 && issuer.tokenAgeMaxS <= tokenAgeMaxS))
    return { field: 'tokenAgeMaxS', problem: `must be between 60 and ${tokenAgeMaxS}` };
  if (keys !== '' && publicKeysIn(keys) === null)
    return { field: 'keys', problem: 'must be a JSON Web Key Set with public keys' };
  if (ca !== '' && !isCertificate(ca)) return { field: 'ca', problem: 'must be a certificate in PEM format' };
  if (Buffer.byteLength(JSON.stringify(issuer)) > issuerBytesMax)
    return { field: 'keys', problem: `can have at most ${issuerBytesMax} bytes together with the other settings` };
  return unownedProblem(issuer) ?? clusterAddressProblem(issuer);
}

/** Everyone can get a token of a public issuer. A grant to a pattern such as `github:*` would then include strangers. */
function unownedProblem({ url, requiredClaims }: IssuerSettings): IssuerProblem | null {
  const presets: readonly IssuerPreset[] = Object.values(issuerPresets);
  const preset = presets.find((each) => each.url !== '' && each.url === url);
  if (preset === undefined || requiredClaims.some(({ claim }) => preset.ownClaims.includes(claim))) return null;
  const claims = preset.ownClaims.join(', ');
  return {
    field: 'requiredClaims',
    problem: `must name your organization, because everyone can get tokens of ${url}: ${claims}`,
  };
}

/** A name such as `kubernetes.default.svc` leads to another cluster from each cluster. */
function clusterAddressProblem({ url, keys, keysUrl }: IssuerSettings): IssuerProblem | null {
  if (keys !== '' || keysUrl !== '' || !/^kubernetes\.default\.svc(\.|$)/.test(new URL(url).hostname)) return null;
  return { field: 'keys', problem: `are necessary, because ${url} is another API server in each cluster` };
}

function isHttps(address: string): boolean {
  if (!URL.canParse(address)) return false;
  const { protocol, username, password, hash } = new URL(address);
  return protocol === 'https:' && username + password + hash === '';
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).subject !== null;
  } catch {
    return false;
  }
}

/** A public key of a JSON Web Key Set. */
export interface PublicKey {
  readonly kty: string;
  readonly kid?: string;
}

/** Reads a JSON Web Key Set. Null if it is not one, or if it contains a private or a shared key. */
export function publicKeysIn(text: string): { readonly keys: readonly PublicKey[] } | null {
  try {
    const { keys } = JSON.parse(text) as { readonly keys?: unknown };
    if (!Array.isArray(keys) || keys.length === 0) return null;
    const isPublic = keys.every(
      (key: unknown) => typeof key === 'object' && key !== null && 'kty' in key && !('d' in key) && !('k' in key),
    );
    return isPublic ? { keys: keys as PublicKey[] } : null;
  } catch {
    return null;
  }
}
