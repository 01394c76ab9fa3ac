import { type CryptoKey, exportJWK, generateKeyPair, type JWK, type JWTPayload, SignJWT } from 'jose';

import type { IssuerSettings, SigningAlgorithm } from '../issuer.ts';

interface TestKey {
  readonly kid: string;
  readonly algorithm: SigningAlgorithm;
  readonly privateKey: CryptoKey;
  readonly publicKey: JWK;
}

/** An issuer in the memory of a test. {@link load} replaces its HTTPS server. */
export class TestIssuer {
  readonly url: string;
  /** The addresses that were loaded. */
  readonly loaded: string[] = [];
  isDown = false;
  #keys: readonly TestKey[] = [];

  constructor(url = 'https://issuer.example') {
    this.url = url;
  }

  static async start(url?: string): Promise<TestIssuer> {
    const issuer = new TestIssuer(url);
    await issuer.replaceKeys('first');
    return issuer;
  }

  get keySet(): { readonly keys: readonly JWK[] } {
    return { keys: this.#keys.map(({ publicKey }) => publicKey) };
  }

  /** Creates a key. It signs from now on, and the earlier keys are gone. */
  async replaceKeys(kid: string, algorithm: SigningAlgorithm = 'ES256'): Promise<void> {
    const { privateKey, publicKey } = await generateKeyPair(algorithm, { extractable: true });
    this.#keys = [
      { kid, algorithm, privateKey, publicKey: { ...(await exportJWK(publicKey)), kid, alg: algorithm, use: 'sig' } },
    ];
  }

  /** Signs a token that is valid for 10 minutes from `now`, in milliseconds. */
  async sign(claims: JWTPayload, now = Date.now(), header: { readonly kid?: string } = {}): Promise<string> {
    const [key] = this.#keys;
    const iat = Math.floor(now / 1_000);
    return await new SignJWT({ iss: this.url, aud: 'env-cli', sub: 'alice', iat, exp: iat + 600, ...claims })
      .setProtectedHeader({ alg: key!.algorithm, kid: key!.kid, ...header })
      .sign(key!.privateKey);
  }

  readonly load = async (address: string): Promise<unknown> => {
    this.loaded.push(address);
    if (this.isDown) throw new Error(`${address}: no response`);
    if (address === `${this.url}/keys`) return this.keySet;
    if (address === `${this.url}/.well-known/openid-configuration`) return { issuer: this.url, jwks_uri: `${this.url}/keys` };
    throw new Error(`${address}: the server returned the status 404`);
  };

  settings(changed: Partial<IssuerSettings> = {}): IssuerSettings {
    return {
      name: 'test',
      url: this.url,
      audiences: ['env-cli'],
      algorithms: ['RS256', 'ES256'],
      requiredClaims: [],
      subjects: ['{sub}'],
      groupsClaim: '',
      tokenAgeMaxS: 3_600,
      keys: '',
      keysUrl: '',
      ca: '',
      clientId: '',
      scopes: [],
      ...changed,
    };
  }
}
