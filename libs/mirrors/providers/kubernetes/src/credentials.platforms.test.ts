import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';

import { TestProxy } from '@env-cli/http/testing';
import { probeTarget } from '@env-cli/outbox/testing';
import { until } from '@env-cli/support/testing';
import { StoreHarness } from '@env-cli/provider-common/testing';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';

import { kubernetesOrSkip, KubernetesServer, memberToken } from '../../../../../test/support/kubernetes-server.ts';
import { type ClusterAccess, podAccess } from './cluster-access.ts';
import { KubeApi } from './kube-api.ts';
import { kubeconfigAccess } from './kubeconfig.ts';
import { openKubernetesTarget } from './kubernetes-provider.ts';
import { kubernetesUnderTest } from './testing/kubernetes-stores.ts';

const programs = kubernetesOrSkip();
const never = new AbortController().signal;
const whoAmI = { method: 'GET', path: '/api/v1/namespaces/default/secrets/none', doing: 'reading' } as const;

/** Returns the status of a call, or the message of its error. */
async function callWith(access: ClusterAccess): Promise<number | string> {
  const api = new KubeApi(async () => access);
  try {
    return (await api.send(whoAmI, never)).status;
  } catch (error) {
    return (error as Error).message;
  } finally {
    api.close();
  }
}

(programs === null ? describe.skip : describe)('the credentials of a mirror to Kubernetes', () => {
  let server: KubernetesServer;
  let folder: string;

  beforeAll(async () => {
    server = await KubernetesServer.start(programs!, { controllers: null });
    const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default';
    const metadata = { name: 'member' };
    await server.call('POST', `${rbac}/roles`, {
      metadata,
      rules: [{ apiGroups: [''], resources: ['secrets'], verbs: ['get'] }],
    });
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'member' };
    await server.call('POST', `${rbac}/rolebindings`, { metadata, subjects: [{ kind: 'User', name: 'member' }], roleRef });
  });
  afterAll(async () => server?.stop());
  beforeEach(() => {
    folder = mkdtempSync(join(server.folder, 'case-'));
  });

  test('the token of a service account is read again for each call, because Kubernetes replaces it', async () => {
    const [host, port] = server.address.replace('https://', '').split(':');
    writeFileSync(join(folder, 'ca.crt'), server.ca);
    writeFileSync(join(folder, 'token'), 'expired');
    const access = podAccess({ KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port }, folder);
    expect(await callWith(access)).toContain('does not accept the credentials of the member');
    writeFileSync(join(folder, 'token'), `${memberToken}\n`);
    expect(await callWith(access)).toBe(404);
  });

  test('a token file of a kubeconfig is relative to it and read again', async () => {
    writeFileSync(join(server.folder, 'member.token'), memberToken);
    const KUBECONFIG = server.kubeconfig('token-file', { tokenFile: 'member.token' });
    expect(await callWith(kubeconfigAccess('tests', { KUBECONFIG }))).toBe(404);
  });

  test('a program of a kubeconfig runs once until the server rejects its token', async () => {
    const runs = join(folder, 'runs');
    const program = join(folder, 'get-token');
    const credential = JSON.stringify({ kind: 'ExecCredential', status: { token: 'TOKEN' } });
    const script = `#!/bin/sh\necho run >> "$RUNS"\necho "$KUBERNETES_EXEC_INFO" > "$RUNS.info"\nif [ "$(wc -l < "$RUNS")" -gt 1 ]; then T=${memberToken}; else T=old; fi\necho '${credential}' | sed "s/TOKEN/$T/"\n`;
    writeFileSync(program, script);
    chmodSync(program, 0o700);
    const exec = {
      apiVersion: 'client.authentication.k8s.io/v1',
      command: program,
      env: [{ name: 'RUNS', value: runs }],
      provideClusterInfo: true,
    };
    const KUBECONFIG = server.kubeconfig('exec', { exec });
    const access = kubeconfigAccess('tests', { ...process.env, KUBECONFIG });
    expect(await callWith(access)).toBe(404);
    expect(await callWith(access)).toBe(404);
    expect(readFileSync(runs, 'utf8')).toBe('run\nrun\n');
    const info = JSON.parse(readFileSync(`${runs}.info`, 'utf8')) as object;
    expect(info).toMatchObject({ kind: 'ExecCredential', spec: { interactive: false, cluster: { server: server.address } } });
  });

  test('a server with an untrusted certificate receives no credentials', async () => {
    const KUBECONFIG = server.kubeconfig('untrusted', { token: memberToken });
    const access = kubeconfigAccess('tests', { KUBECONFIG });
    const withoutCa = { ...access, identity: async () => ({ token: memberToken }) };
    expect(await callWith(withoutCa)).toContain('the certificate of the server is not trusted');
  });

  test('HTTPS_PROXY is used to reach the API server, except for a range in NO_PROXY', async () => {
    const proxy = await TestProxy.start();
    const KUBECONFIG = server.kubeconfig('proxy', { token: memberToken });
    const host = `kubernetes.invalid:${new URL(server.address).port}`;
    const access = kubeconfigAccess('tests', { KUBECONFIG, HTTPS_PROXY: new URL(proxy.url).host });
    expect(await callWith({ ...access, server: `https://${host}`, serverName: 'kubernetes.default' })).toBe(404);
    expect(await callWith(kubeconfigAccess('tests', { KUBECONFIG, ...proxy.env, no_proxy: '127.0.0.0/8' }))).toBe(404);
    expect(proxy.reached).toEqual([host]);
    proxy.close();
  });

  test('missing and empty files in KUBECONFIG are skipped', async () => {
    const [missing, empty] = [join(folder, 'missing'), join(folder, 'empty')];
    writeFileSync(empty, '');
    const KUBECONFIG = [missing, empty, server.kubeconfig('last', { token: memberToken })].join(delimiter);
    expect(await callWith(kubeconfigAccess('tests', { KUBECONFIG }))).toBe(404);
    expect(() => kubeconfigAccess('tests', { KUBECONFIG: missing })).toThrow(`${missing} of the member cannot be read`);
  });

  test('with `as` in a kubeconfig, the mirror has the permissions of that user and its groups', async () => {
    const rbac = '/apis/rbac.authorization.k8s.io/v1';
    const metadata = { name: 'impersonator' };
    const rules = [{ apiGroups: [''], resources: ['users', 'groups'], verbs: ['impersonate'] }];
    await server.call('POST', `${rbac}/clusterroles`, { metadata, rules });
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', ...metadata };
    await server.call('POST', `${rbac}/clusterrolebindings`, { metadata, subjects: [{ kind: 'User', name: 'member' }], roleRef });
    const callAs = (user: object): Promise<number | string> =>
      callWith(kubeconfigAccess('tests', { KUBECONFIG: server.kubeconfig('as', { token: memberToken, ...user }) }));
    // The server applies a new binding a moment after it has stored it.
    while ((await callAs({ as: 'visitor', 'as-groups': ['visitors', 'system:masters'] })) !== 404);
    expect(await callAs({ as: 'visitor' })).toContain('the permission is missing');
  });

  test.each([
    [[], 'ok ok ok ok ok', []],
    [['list', 'patch', 'delete'], 'failed ok ok failed failed', ['exists']],
    [['create'], 'ok failed not-checked not-checked not-checked', []],
    [['get'], 'ok failed failed not-checked not-checked', ['unknown']],
  ])('a test names the verbs %j that a Role lacks, and the probe that remains', async (denied: string[], results, states) => {
    const store = await kubernetesUnderTest(server, 'secret');
    const { namespace, definition } = store;
    const rbac = `/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}`;
    const metadata = { name: 'member' };
    const verbs = ['get', 'list', 'create', 'patch', 'delete'].filter((verb) => !denied.includes(verb));
    await server.call('POST', `${rbac}/roles`, { metadata, rules: [{ apiGroups: [''], resources: ['secrets'], verbs }] });
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', ...metadata };
    await server.call('POST', `${rbac}/rolebindings`, { metadata, subjects: [{ kind: 'User', name: 'member' }], roleRef });
    const spec = { user: 'member', resourceAttributes: { namespace, verb: verbs[0], resource: 'secrets' } };
    const reviews = '/apis/authorization.k8s.io/v1/subjectaccessreviews';
    await until(async () => (await server.call<{ status: { allowed: boolean } }>('POST', reviews, { spec }))!.status.allowed);
    const env = { KUBECONFIG: server.kubeconfig('least', { token: memberToken }) };
    const report = await probeTarget({ definition, open: (mirror, context) => openKubernetesTarget(mirror, context, env) });
    expect(report).toMatchObject({
      results,
      missing: denied.map((verb) => `${verb} secrets`),
      remaining: states.map((state) => ({ state })),
    });
    const secrets = () => server.call('GET', `/api/v1/namespaces/${namespace}/secrets`);
    expect(await secrets()).toMatchObject({ items: states.map(() => ({ metadata: { name: report.key } })) });
    await probeTarget(store);
    expect(await secrets()).toMatchObject({ items: [] });
  });

  test('the Role in docs/mirrors/kubernetes.md is sufficient for all operations of a mirror', async () => {
    const page = readFileSync(new URL('../../../../../docs/mirrors/kubernetes.md', import.meta.url), 'utf8');
    const [, manifest = ''] = /```yaml\n(apiVersion: rbac[\s\S]*?)```/.exec(page) ?? [];
    const [role, binding] = parseAllDocuments(manifest).map(
      (document) => document.toJS() as { metadata: object; subjects: object[] },
    );
    const store = await kubernetesUnderTest(server, 'secret', { restart: 'on', restart_interval_ms: '0' });
    const rbac = `/apis/rbac.authorization.k8s.io/v1/namespaces/${store.namespace}`;
    const metadata = { name: 'env-cli-mirror' };
    await server.call('POST', `${rbac}/roles`, { ...role, metadata });
    await server.call('POST', `${rbac}/rolebindings`, { ...binding, metadata, subjects: [{ kind: 'User', name: 'member' }] });
    const labels = { app: 'web' };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'none' }] } };
    await server.call('POST', `/apis/apps/v1/namespaces/${store.namespace}/deployments`, {
      metadata: { name: 'web', annotations: { 'env-cli.io/restart-on-change': 'shop' } },
      spec: { replicas: 0, selector: { matchLabels: labels }, template },
    });
    const env = { KUBECONFIG: server.kubeconfig('least', { token: memberToken }) };
    const harness = new StoreHarness((definition, context) => openKubernetesTarget(definition, context, env));
    harness.define({ ...store.definition, deleteShareMaxPercent: 100 });
    await harness.startLeader();
    for (const variables of [{ A: '1' }, { A: '2', B: '2' }, { A: '3' }]) {
      harness.cluster.write('shop', variables);
      await harness.settled();
      expect(await store.contents(['shop'])).toEqual({ shop: variables });
      expect(harness.events.at(-1)?.status.reason).toMatch(new RegExp(`^deployment/web .* revision ${harness.cluster.revision}`));
    }
    await harness.advance(1_500_000);
    harness.cluster.remove('shop');
    await harness.settled();
    expect(await store.contents(['shop'])).toEqual({});
    expect(harness.cluster.heldOf(1)).toEqual([]);
    await harness.close();
    await store.close();
  });
});

describe('a kubeconfig file that cannot be used', () => {
  const cases = [
    [
      'has only an auth-provider',
      {
        contexts: [{ name: 'prod', context: { cluster: 'c', user: 'u' } }],
        clusters: [{ name: 'c', cluster: { server: 'https://127.0.0.1' } }],
        users: [{ name: 'u', user: { 'auth-provider': { name: 'oidc' } } }],
      },
      'has a user with auth-provider, which mirrors do not support',
    ],
    ['has no context', { contexts: [] }, 'has no context prod'],
    [
      'does not verify the server',
      {
        contexts: [{ name: 'prod', context: { cluster: 'c', user: 'u' } }],
        clusters: [{ name: 'c', cluster: { server: 'https://127.0.0.1', 'insecure-skip-tls-verify': true } }],
        users: [{ name: 'u', user: {} }],
      },
      'sends secrets only to a verified server',
    ],
  ] as const;
  test.each(cases)('a kubeconfig file that %s is refused with its reason', (_title, config, reason) => {
    const folder = mkdtempSync(join(tmpdir(), 'env-cli-kubeconfig-'));
    try {
      mkdirSync(join(folder, '.kube'));
      writeFileSync(join(folder, '.kube', 'config'), JSON.stringify(config));
      expect(() => kubeconfigAccess('prod', { HOME: folder })).toThrow(reason);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
});
