import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { kubernetesOrSkip, KubernetesServer } from '../../../../test/support/kubernetes-server.ts';
import type { IssuerSettings } from './issuer.ts';
import { issuerPresets } from './issuer-presets.ts';
import { issuerProblem } from './issuer-rules.ts';
import { TokenVerifier } from './token-verifier.ts';

const programs = kubernetesOrSkip();
const issuerUrl = 'https://kubernetes.default.svc';

(programs === null ? describe.skip : describe)('tokens of a real API server of Kubernetes prove service accounts', () => {
  let server: KubernetesServer;
  const verifiers: TokenVerifier[] = [];

  beforeAll(async () => {
    server = await KubernetesServer.start(programs!, { controllers: null });
    await server.call('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } });
    await server.call('POST', '/api/v1/namespaces/shop/serviceaccounts', { metadata: { name: 'web' } });
  });
  afterAll(async () => {
    for (const verifier of verifiers) verifier.stop();
    await server.stop();
  });

  /** What the kubelet writes into a projected volume. */
  async function projectedToken(audience: string): Promise<string> {
    const spec = { audiences: [audience], expirationSeconds: 600 };
    const made = await server.call<{ readonly status: { readonly token: string } }>(
      'POST',
      '/api/v1/namespaces/shop/serviceaccounts/web/token',
      { spec },
    );
    return made!.status.token;
  }

  async function verifierWith(keys: Pick<IssuerSettings, 'keys' | 'keysUrl' | 'ca'>): Promise<TokenVerifier> {
    const { algorithms, subjects, tokenAgeMaxS } = issuerPresets.kubernetes;
    const rules = {
      audiences: ['env-cli'],
      algorithms,
      subjects,
      tokenAgeMaxS,
      requiredClaims: [],
      groupsClaim: '',
      clientId: '',
      scopes: [],
    };
    const issuer = { name: 'production', url: issuerUrl, ...rules, ...keys };
    expect(issuerProblem(issuer)).toBeNull();
    const verifier = new TokenVerifier({ folder: null, log: (message) => process.stderr.write(`${message}\n`) });
    verifiers.push(verifier);
    await verifier.configure([issuer]);
    return verifier;
  }

  const accepted = { kind: 'accepted', identity: { principal: 'production:shop/web' } };

  test('the keys can be copied into the settings of the issuer', async () => {
    const keys = JSON.stringify(await server.call('GET', '/openid/v1/jwks'));
    const verifier = await verifierWith({ keys, keysUrl: '', ca: '' });
    expect(await verifier.verify(await projectedToken('env-cli'), '')).toMatchObject(accepted);
  });

  test('members can load the keys from the API server, if it permits this without a login', async () => {
    const binding = {
      metadata: { name: 'issuer-keys' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'system:service-account-issuer-discovery' },
      subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'Group', name: 'system:unauthenticated' }],
    };
    await server.call('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', binding);
    const verifier = await verifierWith({ keys: '', keysUrl: `${server.address}/openid/v1/jwks`, ca: server.ca });
    expect(await verifier.verify(await projectedToken('env-cli'), '')).toMatchObject(accepted);
  });

  test('a token for the API server itself is refused', async () => {
    const keys = JSON.stringify(await server.call('GET', '/openid/v1/jwks'));
    const verifier = await verifierWith({ keys, keysUrl: '', ca: '' });
    expect(await verifier.verify(await projectedToken(issuerUrl), '')).toEqual({
      kind: 'rejected',
      why: 'unexpected "aud" claim value',
    });
  });
});
