import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { afterAll, expect, test } from '@jest/globals';

import { describeKubernetes } from '../kubernetes/support/requirements.ts';
import { TestCluster } from '../kubernetes/support/test-cluster.ts';
import { cliProgram, GuardedCluster } from './guarded-cluster.ts';

describeKubernetes('the sidecar example', { nodes: true }, () => {
  let world: GuardedCluster;
  let kubernetes: TestCluster;
  afterAll(async () => {
    await kubernetes?.stop();
    await world?.close();
  });

  test('a restricted pod gets values and changes from its sidecar, with the token of its service account', async () => {
    world = new GuardedCluster();
    await world.start();
    kubernetes = await TestCluster.start({ nodes: 1 });
    const kubectl = (args: string, input?: string): Promise<string> => kubernetes.run('kubectl', args.split(' '), input);
    writeFileSync(join(world.folder, 'keys.json'), await kubectl('get --raw /openid/v1/jwks'));
    const admin = {
      ENV_CLI_ENDPOINT: world.cluster.addresses,
      ENV_CLI_CA: 'ca.pem',
      ENV_CLI_CERT: 'user-admin.pem',
      ENV_CLI_KEY: 'user-admin-key.pem',
    };
    for (const args of [
      'issuer create k8s --preset kubernetes --url https://kubernetes.default.svc --audience env-cli --keys keys.json',
      'grant k8s:payments/api consumer payments/prod',
      'set payments/prod LOG_LEVEL=info --create',
    ]) {
      expect(await world.spawn([process.execPath, cliProgram, ...args.split(' ')], admin).exited).toBe(0);
    }
    await kubernetes.createNamespace('payments', { 'pod-security.kubernetes.io/enforce': 'restricted' });
    await kubectl(`create configmap env-cli-ca -n payments --from-file ${join(world.folder, 'ca.pem')}`);
    await kubectl(
      'apply -f -',
      readFileSync('deploy/sidecar/deployment.yaml', 'utf8').replace(/[\w.-]+\.svc:7371/, world.cluster.addresses),
    );

    const logged = (line: string): Promise<boolean> =>
      eventually(line, () => {
        expect(kubernetes.kubelet.logs('payments/api')).toContain(line);
        return true;
      });
    await logged('LOG_LEVEL is info');
    await world.admin.environments.set('payments/prod', { LOG_LEVEL: 'debug' });
    await logged('LOG_LEVEL is debug');
  }, 600_000);
});
