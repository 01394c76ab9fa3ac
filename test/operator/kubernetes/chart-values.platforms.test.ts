import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

import { beforeAll, expect, test } from '@jest/globals';
import { PodMonitor } from '@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1/PodMonitor';
import { PrometheusRule } from '@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1/PrometheusRule';
import { Deployment } from 'kubernetes-models/apps/v1/Deployment';
import { PersistentVolumeClaim } from 'kubernetes-models/v1/PersistentVolumeClaim';
import { parse } from 'yaml';

import { renderChart } from './support/chart.ts';
import type { Manifest } from './support/objects.ts';
import { describeKubernetes, toolPath } from './support/requirements.ts';

const digest = `sha256:${'a'.repeat(64)}`;
const consoleService = 'env-cli-console.env-cli.svc';
const plain = { host: 'env.example.com', trustedProxies: ['10.8.0.0/16'], plainFromProxy: true };
const atUrl = { endpoint: 'https://env.example.com', tokenSecretName: 'token' };
const hostsAtLimit = Array.from({ length: 32 }, (_, at) => `host-${at}.example`);
const withPrometheus = ['PodMonitor', 'PrometheusRule'].map((kind) => `--api-versions=monitoring.coreos.com/v1/${kind}`);

const yamlOf = (path: string): object => parse(readFileSync(path, 'utf8')) as object;
const ofKind = (objects: readonly Manifest[], kind: string): Manifest[] => objects.filter((each) => each.kind === kind);

const runs = (container: object): object => ({
  spec: { replicas: 1, strategy: { type: 'Recreate' }, template: { spec: { containers: [container] } } },
});

function dataOf(objects: readonly Manifest[], name: string): Record<string, string> | undefined {
  return objects.find(({ metadata }) => metadata.name === name)?.['data'] as Record<string, string> | undefined;
}

async function storeOf(values: object): Promise<unknown> {
  return JSON.parse(dataOf(await renderChart(values), 'env-cli-store')!['store.json']!);
}

test('values.schema.json matches the CRD of Store (run `node tools/packages/chart-schema.mjs`)', () => {
  const printed = execFileSync(process.execPath, ['tools/packages/chart-schema.mjs', '--print'], { encoding: 'utf8' });
  expect(yamlOf('deploy/chart/values.schema.json')).toEqual(JSON.parse(printed));
});

describeKubernetes('the values of the chart', {}, () => {
  beforeAll(() => void toolPath('helm4'));

  test('the example values become a Store whose members use the image of the operator', async () => {
    const store = await storeOf(yamlOf('test/operator/kubernetes/example-values.yaml'));
    expect(store).toMatchObject({
      image: 'env-cli/operator:latest',
      members: 3,
      resources: { requests: { memory: '512Mi' } },
      options: { 'distributed.consistency_level': 'eventual' },
      cloudProviders: { aws: { enabled: true, region: 'us-west-2' }, azure: { enabled: false } },
    });
    expect(store).not.toHaveProperty('readers');
  });

  const autoscaling = { enabled: true, min_replicas: 3, target_cpu_utilization: 62.5 };
  const url = 's3://acme/prod?endpoint=https://s3.example:9000&region=eu-1';
  const objectStore = { backup: { url }, restoreFrom: { url } };
  const tracing = 'http://jaeger:14268/api/traces';
  test.each<[string, object, Record<string, unknown>]>([
    [
      'a registry',
      { global: { imageRegistry: 'r.example:5000/' }, store: { image: { tag: '2' } } },
      { image: 'r.example:5000/env-cli/operator:2' },
    ],
    ['the digest of the operator', { controller: { image: { tag: '1', digest } } }, { image: `env-cli/operator:1@${digest}` }],
    [
      'its own tag without that digest',
      { controller: { image: { digest } }, store: { image: { tag: '2' } } },
      { image: 'env-cli/operator:2' },
    ],
    [
      'both forms of pull secrets',
      { global: { imagePullSecrets: ['a', { name: 'b' }] } },
      { imagePullSecrets: [{ name: 'a' }, { name: 'b' }] },
    ],
    [
      'options as strings',
      { store: { options: { a: 1_000_000, b: false, c: '1h' } } },
      { options: { a: '1000000', b: 'false', c: '1h' } },
    ],
    ['a switch that is off', { store: { backup: { enabled: false } } }, { backup: { enabled: false } }],
    ['the URLs of backups', { store: objectStore }, objectStore],
    ['autoscaling', { autoscaling }, { autoscaling }],
    [
      'the address for traces',
      { observability: { tracing_endpoint: tracing } },
      { options: { 'observability.tracing_endpoint': tracing } },
    ],
  ])('the Store gets %s', async (_what, values, expected) => expect(await storeOf(values)).toMatchObject(expected));

  test('the recipes for a cloud identity give the members an annotated account, whose change restarts them', async () => {
    const [section] = /## Cloud identity.*?\n## /s.exec(readFileSync('docs/platforms/kubernetes-store.md', 'utf8'))!;
    const podAnnotations = new Set<string>();
    for (const [, text] of section.matchAll(/```yaml\n(.*?)```/gs)) {
      const values = parse(text!) as { store: { serviceAccount: { annotations?: object }; podLabels?: object } };
      const objects = await renderChart(values);
      const store = JSON.parse(dataOf(objects, 'env-cli-store')!['store.json']!) as Record<string, unknown>;
      expect(
        ofKind(objects, 'ServiceAccount').find(({ metadata }) => metadata.name === store['serviceAccountName']),
      ).toMatchObject({
        metadata: { name: 'env-cli-members', annotations: { ...values.store.serviceAccount.annotations } },
      });
      expect(store['podLabels']).toEqual(values.store.podLabels);
      podAnnotations.add(JSON.stringify(store['podAnnotations']));
    }
    expect(podAnnotations.size).toBe(3);
  });

  test.each([
    [{}, [], undefined],
    [{}, ['--api-versions=auto.gke.io/v1'], true],
    [{ scratchVolume: false }, ['--api-versions=auto.gke.io/v1'], false],
  ])(
    'with the backup values %j and %j, scratchVolume is %s, because GKE Autopilot limits temporary files',
    async (backup, args, expected) => {
      const store = dataOf(await renderChart({ store: { backup } }, args), 'env-cli-store')!['store.json']!;
      expect(JSON.parse(store).backup.scratchVolume).toBe(expected);
    },
  );

  test.each([
    [{}, { request: '0s' }],
    [{ routeTimeouts: null }, { request: '0s' }],
    [{ routeTimeouts: false }, undefined],
  ])('with %j, the route of the console has the timeouts %j', async (values, timeouts) => {
    const objects = await renderChart({ console: { host: 'a.example', gateway: { name: 'public' }, ...values } });
    const backendRefs = [{ name: 'env-cli-console', port: 7391 }];
    expect(ofKind(objects, 'HTTPRoute')[0]!['spec']).toHaveProperty('rules', [{ backendRefs, timeouts }]);
  });

  test('with global.userFromPlatform, no pod of the chart names a user or group', async () => {
    const notifiers = [{ name: 'a', format: 'slack', secretName: 'a', tlsSecretName: 'b' }];
    expect(JSON.stringify(await renderChart({ global: { userFromPlatform: true }, notifiers }))).not.toContain('10001');
  });

  test.each([{ endpoint: 'a.example:7371', tlsSecretName: 'client' }, atUrl])(
    'the external Store %j gets no settings of members',
    async (external) => {
      expect(await storeOf({ store: { external } })).toEqual({ external });
    },
  );

  test('the values for the operator name their Store', async () => {
    expect(dataOf(await renderChart({ store: { name: 'next' } }), 'env-cli-store')).toHaveProperty('name', 'next');
  });

  test('without store.create, the operator gets no Store to apply', async () => {
    expect(JSON.stringify(await renderChart({ store: { create: false } }))).not.toMatch(/store\.json|--store-config/);
  });

  test.each<[string, object]>([
    ['controler', { controler: {} }],
    ['host', { console: { host: 'https://env.example.com' } }],
    ['console.host', { console: { gateway: { name: 'public' } } }],
    ['store.serviceAccount.create', { store: { serviceAccount: { annotations: { a: 'b' } } } }],
    ['zones', { store: { zones: 0 } }],
    ['trustedProxies', { console: { trustedProxies: ['proxy'] } }],
    ['console.clientSecretName', { console: { clientSecretName: 'oidc' } }],
    [
      'security.client_certificates',
      { console: { host: 'a.example' }, store: { options: { 'security.client_certificates': 'required' } } },
    ],
    ['store.external', { console: { enabled: true }, store: { external: { endpoint: 'a.example:7371', tlsSecretName: 'a' } } }],
    ['tlsSecretName', { notifiers: [{ name: 'a', format: 'slack', secretName: 'a' }] }],
    ['console.host', { console: { ...plain, host: '' } }],
    ['console.host', { console: { ...plain, host: '', enabled: true } }],
    ['console.trustedProxies', { console: { ...plain, trustedProxies: [] } }],
    ['console.trustedProxies', { console: { host: 'a.example' }, store: { options: { 'http.plain_from_proxy': true } } }],
    ['store.external.tokenSecretName', { store: { external: { endpoint: atUrl.endpoint, tlsSecretName: 'a' } } }],
    ['store.external.tlsSecretName', { store: { external: { ...atUrl, endpoint: 'a.example:7371' } } }],
    ['store.external.endpoint', { store: { external: { ...atUrl, endpoint: 'a.example:7371,https://a.example' } } }],
    [
      'notifiers[a].tokenSecretName',
      { store: { external: atUrl }, notifiers: [{ name: 'a', format: 'slack', secretName: 'a', tlsSecretName: 'b' }] },
    ],
    ['keepcount', { store: { backup: { keepcount: 3 } } }],
    ['replicationFactor', { store: { replicationFactor: 2 } }],
    ['size', { store: { storage: { size: '20GB' } } }],
    ['imageRegistry', { global: { imageRegistry: 'https://r.example' } }],
    ['min_replicas', { autoscaling: { min_replicas: 5, max_replicas: 4 } }],
    ['store.readers', { autoscaling, store: { readers: { replicas: 1 } } }],
    ['store.restoreFrom', { store: { restoreFrom: { file: 'latest', memberClaim: 'a' } } }],
    ['store.restoreFrom', { store: { restoreFrom: { file: 'latest', url } } }],
    ['url', { store: { backup: { url: 's3://key:secret@acme/prod' } } }],
    ['runbookUrl', { observability: { prometheusRule: { runbookUrl: 'docs/operate/alerts.md' } } }],
  ])('Helm refuses a wrong %s and names it', async (key, values) => await expect(renderChart(values)).rejects.toThrow(key));

  test('monitors and alerts fit the schemas of the Prometheus Operator, and alerts and dashboards equal their files', async () => {
    const objects = await renderChart({}, withPrometheus);
    expect(ofKind(objects, 'PodMonitor')).toHaveLength(2);
    for (const monitor of ofKind(objects, 'PodMonitor')) new PodMonitor(monitor as never).validate();
    const [rule] = ofKind(objects, 'PrometheusRule');
    new PrometheusRule(rule as never).validate();
    expect(rule!['spec']).toEqual(yamlOf('deploy/chart/files/alerts.yaml'));
    const folder = 'deploy/chart/files/dashboards';
    const dashboards = Object.values(dataOf(objects, 'env-cli-dashboards')!).map((text): unknown => JSON.parse(text));
    expect(dashboards).toEqual(readdirSync(folder).map((file) => yamlOf(`${folder}/${file}`)));
  });

  test('runbookUrl makes each alert link to its section of that page', async () => {
    const runbookUrl = 'https://git.example.com/env-cli/docs/operate/alerts.md';
    const [rule] = ofKind(
      await renderChart({ observability: { prometheusRule: { runbookUrl } } }, withPrometheus),
      'PrometheusRule',
    );
    const { groups } = rule!['spec'] as {
      groups: [unknown, { rules: { alert: string; annotations: Record<string, string> }[] }];
    };
    const { rules } = groups[1];
    expect(rules.map(({ annotations }) => annotations['runbook_url'])).toEqual(
      rules.map(({ alert }) => `${runbookUrl}#${alert.toLowerCase()}`),
    );
  });

  test.each<[string, number, object, string[]]>([
    ['without the Prometheus Operator', 0, {}, []],
    ['with podMonitor turned on', 2, { podMonitor: { enabled: true } }, []],
    ['with podMonitor turned off', 1, { podMonitor: { enabled: false } }, withPrometheus],
    ['with observability turned off', 0, { enabled: false }, withPrometheus],
  ])('%s, the chart has %i objects for Prometheus', async (_when, count, observability, args) => {
    const objects = await renderChart({ observability }, args);
    expect(objects.filter(({ apiVersion }) => apiVersion === 'monitoring.coreos.com/v1')).toHaveLength(count);
  });

  test.each([{}, { console: null }])('the values %j open no HTTP port', async (values) => {
    expect(JSON.stringify(await renderChart(values))).not.toMatch(/7391|client_certificates/);
  });

  test('console.enabled opens the HTTP port only to the clients of the API, and keeps client certificates required', async () => {
    const from = [{ ipBlock: { cidr: '10.8.0.0/16' } }];
    const objects = await renderChart({ console: { enabled: true }, networkPolicy: { apiFrom: from } });
    expect(ofKind(objects, 'NetworkPolicy')[0]).toHaveProperty(
      'spec.ingress',
      expect.arrayContaining([{ ports: [{ port: 7391 }], from }]),
    );
    expect(ofKind(objects, 'Service')).toMatchObject([
      { spec: { selector: { 'env-cli.io/store': 'main' }, ports: [{ port: 7391 }] } },
    ]);
    expect(ofKind(objects, 'Ingress')).toEqual([]);
    expect(JSON.stringify(objects)).not.toContain('client_certificates');
  });

  test.each([
    [undefined, [consoleService]],
    [['balancer.example'], ['balancer.example', consoleService]],
    [[consoleService], [consoleService]],
    [hostsAtLimit, hostsAtLimit],
  ])('console.enabled adds its Service to the names in the certificates, and keeps the others: %#', async (hosts, expected) => {
    const store = await storeOf({ console: { enabled: true }, store: hosts ? { tls: { hosts } } : {} });
    expect(store).toHaveProperty('tls.hosts', expected);
  });

  test('console.host adds an Ingress that verifies the members, and gives them the options of the login', async () => {
    const host = 'env.example.com';
    const values = {
      console: {
        host,
        tlsSecretName: 'site',
        trustedProxies: ['10.0.0.0/8', '::1'],
        clientSecretName: 'oidc',
        annotations: { own: '1' },
      },
      store: { volumes: [{ name: 'own' }] },
    };
    const annotations = {
      own: '1',
      'nginx.ingress.kubernetes.io/proxy-ssl-verify': 'on',
      'nginx.ingress.kubernetes.io/proxy-ssl-secret': 'env-cli/main-monitor',
    };
    expect(ofKind(await renderChart(values), 'Ingress')).toMatchObject([
      { metadata: { annotations }, spec: { tls: [{ hosts: [host], secretName: 'site' }], rules: [{ host }] } },
    ]);
    expect(await storeOf(values)).toMatchObject({
      options: {
        'http.listen': '0.0.0.0:7391',
        'http.public_url': `https://${host}`,
        'http.trusted_proxies': '10.0.0.0/8,::1',
        'http.client_secret_file': '/etc/env-cli/console/client-secret',
        'security.client_certificates': 'optional',
      },
      volumes: [{ name: 'own' }, { secret: { secretName: 'oidc', defaultMode: 0o440 } }],
      volumeMounts: [{ mountPath: '/etc/env-cli/console' }],
    });
  });

  test.each([
    { console: plain },
    { console: { ...plain, plainFromProxy: false }, store: { options: { 'http.plain_from_proxy': true } } },
    { console: plain, store: { options: { 'security.client_certificates': 'required' } } },
  ])('with %j, the members, the Service and the Ingress use plain HTTP', async (values) => {
    const objects = await renderChart(values);
    expect(JSON.parse(dataOf(objects, 'env-cli-store')!['store.json']!).options).toMatchObject({
      'http.plain_from_proxy': 'true',
      'http.public_url': 'https://env.example.com',
      'http.trusted_proxies': '10.8.0.0/16',
    });
    expect(ofKind(objects, 'Service')).toMatchObject([{ spec: { ports: [{ name: 'http', port: 7391, appProtocol: 'http' }] } }]);
    const [ingress] = ofKind(objects, 'Ingress');
    expect(ingress).toHaveProperty('spec.rules.0.http.paths.0.backend.service.port.name', 'http');
    expect(ingress).toHaveProperty('spec.tls', [{ hosts: [plain.host] }]);
    expect(ingress).toHaveProperty(['metadata', 'annotations', 'nginx.ingress.kubernetes.io/backend-protocol'], 'HTTP');
    expect(JSON.stringify(ingress)).not.toContain('proxy-ssl');
  });

  test('with console.plainFromProxy, a Gateway gets its route and no BackendTLSPolicy', async () => {
    const objects = await renderChart({ console: { ...plain, gateway: { name: 'public' } } });
    expect(objects.filter(({ apiVersion }) => apiVersion!.startsWith('gateway.'))).toMatchObject([{ kind: 'HTTPRoute' }]);
  });

  test.each([{}, { notifiers: null }])('the values %j start no notifier', async (values) => {
    expect(JSON.stringify(await renderChart(values))).not.toContain('env-cli-notify');
  });

  test('each notifier gets one pod with a volume, reads its URL from a Secret, and can reach the API', async () => {
    const example = parse(/```yaml\n([^`]+)/.exec(readFileSync('docs/environments/notifications.md', 'utf8'))![1]!) as {
      notifiers: object[];
    };
    const env = [{ name: 'HTTPS_PROXY', value: 'http://proxy:3128' }];
    const own = { name: 'own', format: 'webhook', secretName: 'a', tlsSecretName: 'b', env };
    const objects = await renderChart({ notifiers: [...example.notifiers, own], console: { host: 'env.example.com' } });
    const [slack, webhook] = ofKind(objects, 'Deployment').filter(({ metadata }) => metadata.name.includes('notify'));
    const claims = ofKind(objects, 'PersistentVolumeClaim');
    for (const each of [slack, webhook]) new Deployment(each as never).validate();
    for (const each of claims) new PersistentVolumeClaim(each as never).validate();
    const args = ['payments/', '--format=slack', '--console-url=https://env.example.com'];
    expect(slack).toMatchObject(runs({ args: expect.arrayContaining(args) }) as never);
    const secret = '--secret-file=/etc/env-cli/receiver/secret';
    expect(webhook).toMatchObject(runs({ args: expect.arrayContaining([secret]), env: expect.arrayContaining(env) }) as never);
    expect(claims.map(({ metadata }) => metadata.name)).toEqual(['env-cli-notify-payments', 'env-cli-notify-own']);
    expect(JSON.stringify(ofKind(objects, 'NetworkPolicy'))).toContain('env-cli-notify');
  });

  test('Prometheus gets the CA and no key', async () => {
    const monitors = JSON.stringify(ofKind(await renderChart({}, withPrometheus), 'PodMonitor'));
    expect(monitors.match(/"key":"[^"]+"/g)).toEqual(['"key":"ca.crt"']);
  });

  test('store.region reaches the Store, and opens the port for other regions to the named peers', async () => {
    const region = { name: 'eu', advertise: ['eu.example.com:7361'], tlsSecretName: 'region' };
    const from = [{ ipBlock: { cidr: '10.8.0.0/16' } }];
    const objects = await renderChart({ store: { region }, networkPolicy: { regionsFrom: from } });
    expect(JSON.parse(dataOf(objects, 'env-cli-store')!['store.json']!)).toMatchObject({ region });
    expect(ofKind(objects, 'NetworkPolicy')[0]).toHaveProperty(
      'spec.ingress',
      expect.arrayContaining([{ ports: [{ port: 7361 }], from }]),
    );
  });

  test('the NetworkPolicy opens the peer port only to members, and the API only to named clients', async () => {
    const client = { namespaceSelector: { matchLabels: { team: 'shop' } } };
    const [policy] = ofKind(await renderChart({ networkPolicy: { apiFrom: [client] } }), 'NetworkPolicy');
    const { ingress } = policy!['spec'] as { ingress: { ports: { port: number }[]; from?: unknown[] }[] };
    const sourcesOf = (wanted: number): unknown[] =>
      ingress.filter(({ ports }) => ports.some(({ port }) => port === wanted)).flatMap(({ from }) => from ?? ['all']);
    expect(sourcesOf(7381)).toEqual([{ podSelector: { matchLabels: { 'env-cli.io/store': 'main' } } }]);
    expect(sourcesOf(7371)).toContainEqual(client);
    expect(sourcesOf(7371)).not.toContain('all');
  });
});
