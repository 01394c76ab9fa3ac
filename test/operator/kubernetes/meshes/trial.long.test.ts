import { readFileSync } from 'node:fs';

import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { commandsIn } from '../../../operations/deploy/manual-commands.ts';
import { describeWhere } from '../../../support/capability.ts';
import { hashicorpOrSkip } from '../../../support/hashicorp-servers.ts';
import { kubernetesOrSkip } from '../../../support/kubernetes-server.ts';
import { historyOf, revisionOf } from './history.ts';
import { type Edits, MeshLab } from './mesh-lab.ts';
import { preparePodNetwork, RealIstio } from './real-istio.ts';
import { endpointsOf, type Verdict, verdictOf, withoutRoute } from './traffic.ts';

jest.setTimeout(600_000);

const sections = readFileSync('docs/platforms/meshes.md', 'utf8').split(/^#+ /m);
const commandsOf = (title: string): readonly string[] => commandsIn(sections.find((text) => text.startsWith(`${title}\n`))!);
const start = (mesh: string): string => commandsOf('Start').find((command) => command.endsWith(mesh))!;
const [end] = commandsOf('End') as [string];
const consulBin = hashicorpOrSkip('consul');
const missing = consulBin === null || kubernetesOrSkip() === null ? 'Kubernetes or Consul is not installed' : null;

describeWhere('the trial of docs/platforms/meshes.md', missing, () => {
  const lab = new MeshLab();
  let firstRevision: number;

  beforeAll(async () => {
    await lab.open(consulBin!);
    await lab.enter();
    await lab.run(`
      consul acl set-agent-token default "$CONSUL_HTTP_TOKEN"
      for name in web payments database; do consul services register -name $name; done
      echo '{"Kind": "service-defaults", "Name": "payments", "Protocol": "http"}' | consul config write -
      for name in payments payments-next; do consul intention create web $name; consul intention create $name database; done`);
    await eventually('the catalogue', async () => /database.*payments.*web/s.test(await lab.run('consul catalog services')));
  }, 600_000);
  afterAll(() => lab.close());

  /** Starts the service that is in use before the trial. */
  async function prepare(edits: Edits = {}): Promise<void> {
    await lab.enter(edits);
    for (const command of commandsOf('Prepare')) await lab.run(command);
    firstRevision = await revisionOf(lab.kube);
  }

  const verdict = async (mesh: string): Promise<Verdict> =>
    verdictOf(await historyOf(lab.kube, lab.namespace, firstRevision), mesh);
  const objects = (): Promise<string> =>
    lab.run('kubectl get -n shop environments,deployments,services,secrets,serviceaccounts -o name');

  test.each(['istio', 'linkerd', 'consul'])(
    'with %s, the new environment gets only its tenth and each request gets a pod, in an abandoned and in a promoted trial',
    async (mesh) => {
      await prepare();
      const before = await objects();
      await lab.run(start(mesh));
      await lab.run(end);
      await eventually('the withdrawal', async () => (await lab.names(`${lab.namespace}/`)).length === 1);
      expect(await verdict(mesh)).toEqual({ newPercentMax: { withProxy: 10, withoutProxy: 0 }, failures: [] });

      await lab.run(start(mesh));
      await lab.run(start(mesh));
      for (const command of commandsOf('Promote')) await lab.run(command);
      await lab.run(end);
      await lab.startPodsUntil('the restart', (pods) => pods.every(({ status }) => status.message === 'debug'));
      const history = await historyOf(lab.kube, lab.namespace, firstRevision);
      expect(verdictOf(history, mesh)).toEqual({ newPercentMax: { withProxy: 10, withoutProxy: 0 }, failures: [] });
      expect(history.at(-1)!.route).toEqual(withoutRoute);
      expect(endpointsOf(history.at(-1)!, 'payments').map(({ isNew }) => isNew)).toEqual([true, true]);
      expect(await objects()).toBe(before);
      expect(await lab.run('consul config list -kind service-defaults')).toBe('payments\n');
    },
  );

  test('the pods of a trial get the secrets of the service', async () => {
    await prepare();
    await lab.set(`${lab.namespace}/payments`, { STRIPE_KEY: { value: 'example', secret: true } });
    await lab.run(start('istio'));
    expect(await lab.kube.secret(`${lab.namespace}/payments-next`)).toEqual({ LOG_LEVEL: 'debug', STRIPE_KEY: 'example' });
    await lab.run(end);
  });

  test('new pods that do not get ready get no route', async () => {
    await prepare({ 'next.yaml': { 'replicas: 2': 'replicas: 2\n  progressDeadlineSeconds: 1' } });
    lab.failingLevel = 'debug';
    await expect(lab.run(start('istio'))).rejects.toThrow('payments-next is not ready');
    await lab.run(end);
    expect(await verdict('istio')).toEqual({ newPercentMax: { withProxy: 0, withoutProxy: 0 }, failures: [] });
  });

  test('the start refuses shared labels, which give the new environment half of the requests', async () => {
    await prepare({ 'next.yaml': { 'app: payments-next': 'app: payments' } });
    const before = await objects();
    await expect(lab.run(start('istio'))).rejects.toThrow('the Service payments would select the new pods by app=payments');
    expect(await objects()).toBe(before);
    await lab.run('kubectl apply -f deploy/meshes/next.yaml; kubectl rollout status -n shop deployment/payments-next');
    expect((await verdict('istio')).newPercentMax).toEqual({ withProxy: 50, withoutProxy: 50 });
  });

  test('the start refuses another route and other intentions before it changes anything', async () => {
    await prepare();
    const before = await objects();
    for (const mesh of ['istio', 'linkerd']) {
      await lab.run(`sed s/payments-trial/own/ deploy/meshes/${mesh}/routes.yaml | kubectl apply -f -`);
      await expect(lab.run(start(mesh))).rejects.toThrow(`payments already has a route in ${mesh}`);
    }
    await lab.run(`echo '{"Kind": "service-splitter", "Name": "payments", "Splits": [{"Weight": 100}]}' | consul config write -`);
    await expect(lab.run(start('consul'))).rejects.toThrow('payments already has a route in consul');
    await lab.run(end);
    expect(await lab.run('consul config list -kind service-splitter')).toBe('payments\n');
    await lab.run('consul config delete -kind service-splitter -name payments');

    for (const pair of ['web payments-next', 'payments-next database']) {
      await lab.run(`consul intention delete ${pair}`);
      const [, advice] = /or run: (.*)/.exec(await lab.run(start('consul')).catch(String))!;
      await lab.run(advice!);
      expect(await lab.run(`consul intention check ${pair}`)).toBe('Allowed\n');
    }
    expect(await objects()).toBe(before);
  });

  test('the script keeps pods that it has not started, and removes all parts of a start that failed', async () => {
    await prepare({ 'next.yaml': { 'replicas: 2': 'replicas: 2\n  progressDeadlineSeconds: 1' } });
    const before = await objects();
    lab.failingLevel = 'debug';
    await lab.run('kubectl apply -f deploy/meshes/next.yaml');
    await expect(lab.run(start('istio'))).rejects.toThrow('this script has not started payments-next');
    const [, advice] = /and run: (.*)/.exec(await lab.run(end).catch(String))!;
    await lab.run(advice!);

    await expect(lab.run(start('consul'))).rejects.toThrow('payments-next is not ready');
    await lab.run(`KUBECONFIG=admin.kubeconfig ${end}`);
    expect(await objects()).toBe(before);
    expect(await lab.run('consul config list -kind service-defaults')).toBe('payments\n');
  });

  test('without preStop, the model finds failed requests during a promotion', async () => {
    await prepare({ 'workloads.yaml': { 'lifecycle:': '#' } });
    for (const command of commandsOf('Promote')) await lab.run(command);
    await lab.startPodsUntil('the restart', (pods) => pods.every(({ status }) => status.message === 'debug'));
    expect((await verdict('istio')).failures).toEqual(['100 % for payments: a pod has ended']);
  });

  test.each<[string, string, Edits, string]>([
    ['the wait before the route', 'linkerd', { 'trial.sh': { '\n  sleep "$propagation_seconds"': '' } }, 'no pod'],
    ['the wait after the route', 'istio', { 'trial.sh': { '|| sleep "$propagation_seconds"': '|| true' } }, 'no pod'],
    ['the account', 'consul', { 'next.yaml': { 'serviceAccountName: payments-next': '' } }, 'no pod'],
    ['the probe', 'istio', { 'next.yaml': { 'readinessProbe:': '#' } }, 'a pod may not listen yet'],
  ])('without %s, the model finds failed requests with %s', async (_, mesh, edits, failure) => {
    await prepare(edits);
    await lab.run(start(mesh));
    await lab.run(end);
    expect((await verdict(mesh)).failures).toContain(`10 % for payments-next: ${failure}`);
  });
});

// No registry has a release of istiod, so this test exists only with the path of your own build.
const pilotDiscovery = process.env['PILOT_DISCOVERY'];
if (pilotDiscovery !== undefined) {
  test('real istiod and Envoy send a tenth of the requests to the new environment, and lose none', async () => {
    preparePodNetwork();
    const lab = new MeshLab();
    const istio = new RealIstio(lab);
    try {
      await lab.open(consulBin!, ['endpointslice-controller']);
      await lab.enter({ 'trial.sh': { 'sleep "': '/bin/sleep "' } });
      for (const command of commandsOf('Prepare')) await lab.run(command);
      await istio.start(pilotDiscovery);
      const sample = () =>
        istio.countDuring((counts) => eventually('the sample', () => (counts['info'] ?? 0) + (counts['debug'] ?? 0) >= 2_000));
      const starting = await istio.countDuring(() => lab.run(start('istio')));
      const running = await sample();
      const ending = await istio.countDuring(() => lab.run(end));
      const abandoned = await sample();
      const promoting = await istio.countDuring(async () => {
        for (const command of [start('istio'), ...commandsOf('Promote'), end]) await lab.run(command);
        await lab.startPodsUntil('the restart', (pods) => pods.every(({ status }) => status.message === 'debug'));
      });
      const promoted = await sample();
      const counts = { starting, running, ending, abandoned, promoting, promoted };
      process.stdout.write(`${JSON.stringify(counts)}\n`);
      expect(new Set(Object.values(counts).flatMap(Object.keys))).toEqual(new Set(['info', 'debug']));
      // Envoy chooses at random, with a standard deviation of 13 requests.
      expect(Math.abs(running['debug']! - 200)).toBeLessThan(70);
      for (const phase of [starting, ending]) expect(phase['debug'] ?? 0).toBeLessThan(phase['info']! / 9);
      expect([abandoned, promoted].map(Object.keys)).toEqual([['info'], ['debug']]);
    } finally {
      await istio.stop();
      await lab.close();
    }
  });
}
