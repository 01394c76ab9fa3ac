import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { resolve } from 'node:path';
import { text as textOf } from 'node:stream/consumers';

import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { Program } from '../../kit/program.ts';
import { FakeProxy } from '../../api/proxy/fake-proxy.ts';
import { type ProxiedCluster, useProxiedCluster } from '../../api/proxy/proxied-cluster.ts';
import { renderChart } from './support/chart.ts';
import type { OperatorProcess } from './support/operator-process.ts';
import { describeKubernetes } from './support/requirements.ts';
import { TestCluster } from './support/test-cluster.ts';

jest.setTimeout(180_000);

const gatewayKey = 'key=of-the-gateway';
const headers = `X-Client=operator, X-Key=${gatewayKey}\n`;
const loginPage = 'HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n';

describeKubernetes('an external Store at an https:// address', {}, () => {
  let kube: TestCluster;
  let site: ProxiedCluster;
  let operator: OperatorProcess;
  /** Its certificate counts as one of a public CA. */
  let publicProxy: FakeProxy;
  const tokens: string[] = [];

  const newToken = async (service = 'operator'): Promise<string> => {
    tokens.push((await site.cluster.client.identities.createToken(service)).token);
    return tokens.at(-1)!;
  };
  const keysWith = (token: string): Record<string, string> => ({
    token: `${token}\n`,
    headers,
    'ca.crt': readFileSync(site.proxy.caFile, 'utf8'),
  });
  const applySecret = (name: string, stringData: object): Promise<unknown> =>
    kube.apply({ kind: 'Secret', metadata: { namespace: 'env-cli', name }, stringData });
  const applyStore = (name: string, external: object = {}): Promise<unknown> =>
    kube.apply({
      kind: 'Store',
      metadata: { namespace: 'env-cli', name },
      spec: { external: { endpoint: site.proxy.url, tokenSecretName: name, ...external } },
    });
  const delivers = async (value: string): Promise<void> => {
    await site.cluster.client.environments.set('shop/web', { A: { value, secret: true } }, { createIfAbsent: true });
    await eventually(`the value ${value}`, async () => (await kube.secret('shop/web'))?.['A'] === value);
  };

  beforeAll(async () => {
    [kube, site, publicProxy] = await Promise.all([TestCluster.start(), useProxiedCluster(), FakeProxy.start()]);
    publicProxy.upstreamPort = site.proxy.upstreamPort;
    site.proxy.gateway = (request) => (request.headers['x-key'] === gatewayKey ? null : loginPage);
    const keys = writeIn(useFolder(), 'keys.json', JSON.stringify(await kube.server.call('GET', '/openid/v1/jwks')));
    await site.cluster.admin.runAll(
      `issuer create k8s --preset kubernetes --url https://kubernetes.default.svc --audience env-cli --keys ${keys}`,
      'access grant k8s:shop/default maintainer shop/',
      'access grant service:default/operator auditor',
      'access grant service:default/operator editor /',
    );
    await kube.installDefinitions();
    await kube.createNamespace('shop');
    // No Store may get the headers of the operator's own environment.
    operator = await kube.startOperator(['--log-level=debug'], { SSL_CERT_FILE: publicProxy.caFile, ENV_CLI_HEADERS: headers });
  });
  afterAll(() => kube?.stop());

  test('the operator declares and delivers an environment through a gateway, with the rights of the ServiceAccount', async () => {
    await applySecret('main', keysWith(await newToken()));
    await applyStore('main');
    await kube.condition('Store', 'env-cli/main', 'Ready');
    const spec = { variables: [{ name: 'LEVEL', value: 'info' }] };
    await kube.apply({ kind: 'Environment', metadata: { namespace: 'shop', name: 'web' }, spec });
    await kube.condition('Environment', 'shop/web', 'Ready');
    await delivers('first');
    expect(await kube.secret('shop/web')).toEqual({ LEVEL: 'info', A: 'first' });
  });

  test('deliveries continue after a restart of the proxy', async () => {
    site.proxy.cut();
    await delivers('second');
    expect(await kube.secret('shop/web')).toEqual({ LEVEL: 'info', A: 'second' });
  });

  test('a revoked token shows in the conditions, and a new one in the Secret takes effect', async () => {
    const { identities } = site.cluster.client;
    for await (const { id } of identities.tokens()) await identities.deleteToken(id);
    expect((await kube.condition('Store', 'env-cli/main', 'Stalled=True/AccessDenied')).message).toContain('Secret main');
    expect((await kube.condition('Environment', 'shop/web', 'Ready=Unknown/AccessDenied')).message).toContain('token');
    await applySecret('main', keysWith(await newToken()));
    await delivers('third');
    await kube.condition('Store', 'env-cli/main', 'Ready');
  });

  test('new headers in the Secret take effect while the Store stays unchanged', async () => {
    const seen = Promise.withResolvers<void>();
    const { gateway } = site.proxy;
    await applySecret('main', { ...keysWith(tokens.at(-1)!), headers: `${headers},X-Next=1` });
    // Only the client for the ServiceAccount has a JSON Web Token.
    site.proxy.gateway = (request) => {
      if (request.headers['x-next'] === '1' && request.headers.authorization?.startsWith('Bearer ey')) seen.resolve();
      return gateway(request);
    };
    await seen.promise;
    await delivers('fourth');
    expect(await kube.get('Store', 'env-cli/main')).toHaveProperty('metadata.generation', 1);
  });

  test('without ca.crt, the operator trusts the CAs of the system', async () => {
    await applySecret('public', { token: tokens.at(-1) });
    await applyStore('public', { endpoint: publicProxy.url });
    expect((await kube.condition('Store', 'env-cli/public', 'Ready')).reason).toBe('Running');
    await kube.delete('Store', 'env-cli/public');
  });

  test.each<[string, string, string, object, object | null]>([
    ['only-certificate', 'InvalidSpec', 'tokenSecretName', { tokenSecretName: undefined, tlsSecretName: 'a' }, null],
    ['both-secrets', 'InvalidSpec', 'remove tlsSecretName', { tlsSecretName: 'a' }, null],
    ['token-for-members', 'InvalidSpec', 'Set tlsSecretName', { endpoint: '127.0.0.1:1' }, null],
    ['mixed-addresses', 'InvalidSpec', 'mixes', { endpoint: 'https://127.0.0.1:1,127.0.0.1:1' }, null],
    ['no-secret', 'TokenMissing', 'Secret no-secret with the key token', {}, null],
    ['no-token', 'TokenMissing', 'Secret no-token with the key token', {}, { token: undefined }],
    ['wrong-headers', 'HeadersInvalid', 'NAME=VALUE', {}, { headers: `X-Key: ${gatewayKey}` }],
    ['no-headers', 'ClusterUnreached', 'login page.*Secret no-headers', {}, { headers: undefined }],
    ['no-ca', 'ClusterUnreached', 'certificate.*ca.crt', {}, { 'ca.crt': undefined }],
  ])('the Store %s is stalled with the reason %s', async (name, reason, advice, external, keys) => {
    if (keys !== null) await applySecret(name, { ...keysWith(tokens.at(-1)!), ...keys });
    await applyStore(name, external);
    expect((await kube.condition('Store', `env-cli/${name}`, `Stalled=True/${reason}`)).message).toMatch(new RegExp(advice));
  });

  test.each(['http://127.0.0.1:1', 'https://user:password@127.0.0.1:1', 'https://127.0.0.1:1/path'])(
    'Kubernetes refuses the endpoint %s',
    async (endpoint) => await expect(applyStore('refused', { endpoint })).rejects.toThrow('spec.external.endpoint'),
  );

  test('while access control is off, the operator delivers with its own token, which needs a grant', async () => {
    await site.cluster.client.access.change([{ setMode: 'off' }]);
    expect((await kube.condition('Environment', 'shop/web', 'Ready=Unknown/AccessDenied')).message).toContain('default/operator');
    await site.cluster.admin.run('access grant service:default/operator maintainer /');
    await delivers('fifth');
  });

  test.each([true, false])('the notifier of the chart reports a change with a token; private CA: %s', async (isPrivate) => {
    const external = { endpoint: (isPrivate ? site.proxy : publicProxy).url, tokenSecretName: 'main' };
    const notifiers = [{ name: 'a', format: 'slack', secretName: 'hook', tokenSecretName: 'notifier' }];
    const objects = await renderChart({ store: { external }, notifiers });
    const received = Promise.withResolvers<string>();
    const receiver = createServer((request, response) => received.resolve(textOf(request).finally(() => response.end())));
    atEnd(() => void receiver.close());
    const [port, receiverPort] = await freePorts(2);
    await once(receiver.listen(receiverPort, '127.0.0.1'), 'listening');
    const folder = useFolder();
    const keys = isPrivate ? keysWith(tokens.at(-1)!) : { token: tokens.at(-1)! };
    for (const [key, text] of Object.entries({ ...keys, url: `http://127.0.0.1:${receiverPort}/` })) writeIn(folder, key, text);
    const local = JSON.stringify(objects.findLast(({ metadata }) => metadata.name === 'env-cli-notify-a'))
      .replaceAll(/\/etc\/env-cli\/\w+|\/var\/lib\/env-cli/g, folder)
      .replace('0.0.0.0:7369', `127.0.0.1:${port}`);
    const { command, args, env } = JSON.parse(local).spec.template.spec.containers[0] as NotifierContainer;
    const variables = env.map(({ name, value, valueFrom }) => [name, value ?? keys[valueFrom!.secretKeyRef.key]]);
    const PATH = `${resolve('node_modules/.bin')}:${process.env['PATH']}`;
    const notifier = new Program([...command, ...args], {
      env: { PATH, HOME: folder, SSL_CERT_FILE: publicProxy.caFile, ...Object.fromEntries(variables) },
    });
    await eventually(
      'the start of the watch',
      () => JSON.parse(readFileSync(`${folder}/notify.json`, 'utf8')).position.changes !== '',
    );
    await site.cluster.client.environments.create(`news/${isPrivate}`, { variables: { A: '1' } });
    expect(await received.promise).toContain(`news/${isPrivate}`);
    await notifier.stop('SIGKILL');
  });

  test('no log, status or event contains a token or the value of a header', async () => {
    const objects = await Promise.all(['Store', 'Environment', 'Event', 'ConfigMap'].map((kind) => kube.list(kind)));
    const text = `${operator.output}${JSON.stringify(objects)}`;
    expect(text).toContain('HeadersInvalid');
    expect([...tokens, 'of-the-gateway'].filter((secret) => text.includes(secret.slice(-14))).length).toBe(0);
  });
});

interface NotifierContainer {
  readonly command: readonly string[];
  readonly args: readonly string[];
  readonly env: readonly { name: string; value?: string; valueFrom?: { secretKeyRef: { key: string } } }[];
}
