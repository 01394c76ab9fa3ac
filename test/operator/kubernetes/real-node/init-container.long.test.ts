import { readFileSync } from 'node:fs';

import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { commandOf, examplesOf } from '../../../operations/deploy/containers/page.ts';
import { describeWhere } from '../../../support/capability.ts';
import { goMissing } from '../../../support/go-checks.ts';
import { replaced } from '../../../support/examples.ts';
import { isolationMissing } from './isolation.ts';
import { RealNode } from './real-node.ts';

const waitMsMax = 600_000;
jest.setTimeout(3 * waitMsMax);

const { prepare, upgrade, manifest, start } = examplesOf('Kubernetes', ['prepare', 'upgrade', 'manifest', 'start']);
const install = /^helm install .*\n(?:kubectl wait .*\n)+/m.exec(readFileSync('docs/platforms/kubernetes.md', 'utf8'))![0];
const smallStore = `--set controller.replicaCount=1,store.replicationFactor=1,store.backup.enabled=false \
  --set 'store.tls.hosts={balancer.example}' --set-json 'store.options={"security.first_admin":"env-cli-operator"}'`;
let node: RealNode;

const envCli = (args: string): Promise<string> => node.run(`${commandOf("alias env-cli='kubectl")}\nenv-cli ${args}`);
const ofPods = (path: string): Promise<string> => node.run(`kubectl get pods -n shop -o jsonpath='{.items[*].status.${path}}'`);
const shown = (text: string, look: () => Promise<string>): Promise<boolean> =>
  eventually(text, async () => (expect(await look()).toContain(text), true), waitMsMax, 1_000);
// The command fails while a pod starts or disappears.
const logs = (): Promise<string> => eventually('the logs', () => node.run('kubectl logs -n shop -l app=web -c web'));

// The tests continue with the state of the previous ones.
describeWhere('docs/programs/container-recipes.md on a real kubelet', isolationMissing() ?? goMissing, () => {
  beforeAll(async () => {
    node = await RealNode.start();
    await node.addVolumes('disk', 2, '20Gi');
    await node.run(replaced(install, { $REGISTRY: `registry.example.com ${smallStore}` }));
    await node.run(`cd\n${prepare}`);
    await node.run('kubectl label namespace shop pod-security.kubernetes.io/enforce=restricted');
    await node.run(upgrade);
    await node.run('cat >~/web.yaml', manifest);
  }, 3 * waitMsMax);
  afterAll(() => node?.stop());

  test('a restricted pod gets its values with the token of its service account, and its program is process 1', async () => {
    expect(await node.run(`cd\n${start}`)).toContain('LOG_LEVEL is info');
    expect(await node.run(`kubectl exec -n shop deployment/web -c web -- sh -c 'cat /proc/1/comm'`)).toBe('sh\n');
    expect(await node.run('kubectl get secrets -n shop -o name')).toBe('');
    expect(await envCli('access status 2>&1')).toMatch(/access control is on/i);
  });

  test('the upgrade has kept the options and the names in the certificates', async () => {
    expect(JSON.parse(await node.run(`kubectl get store -n env-cli main -o jsonpath='{.spec}'`))).toMatchObject({
      options: { 'security.first_admin': 'env-cli-operator', 'security.client_certificates': 'optional' },
      tls: { hosts: ['balancer.example', 'env-cli-console.env-cli.svc'] },
    });
  });

  test('kubectl exec has the variables only through env-cli-run', async () => {
    expect(await node.run(`kubectl exec -n shop deployment/web -c web -- sh -c 'echo $LOG_LEVEL'`)).toBe('\n');
    expect(await node.run(commandOf('kubectl exec -n shop'))).toBe('info\n');
  });

  test('a restart gives the program a new value, also with the links of Services whose names begin with env-cli', async () => {
    await envCli('set shop/prod LOG_LEVEL=debug');
    await node.run(commandOf('kubectl rollout restart'));
    await shown('LOG_LEVEL is debug', logs);
    await envCli('set shop/prod LOG_LEVEL=warn');
    await node.run(`for name in env-cli env-cli-agent env-cli-token; do kubectl create service clusterip -n shop $name --tcp 80; done
      kubectl patch -n shop deployment/web -p '{"spec":{"template":{"spec":{"enableServiceLinks":true}}}}'
      kubectl rollout status -n shop deployment/web`);
    expect(await logs()).toContain('LOG_LEVEL is warn');
  });

  test('a pod with the token of another service account starts no program and shows the cause, and the old pod stays', async () => {
    await envCli('set shop/prod LOG_LEVEL=error');
    await node.run('kubectl set serviceaccount -n shop deployment/web default');
    await shown('k8s:shop/default', () => ofPods('containerStatuses[0].lastState.terminated.message'));
    expect(await logs()).not.toContain('LOG_LEVEL is error');
    expect(await node.run(`kubectl get -n shop deployment/web -o jsonpath='{.status.readyReplicas}'`)).toBe('1');
  });
});
