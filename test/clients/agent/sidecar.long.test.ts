import { readFileSync } from 'node:fs';

import { eventually } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import { stoppedAtEnd } from '../../kit/lifetime.ts';
import { describeKubernetes } from '../../operator/kubernetes/support/requirements.ts';
import { TestCluster } from '../../operator/kubernetes/support/test-cluster.ts';

describeKubernetes('the sidecar example', { nodes: true }, () => {
  test('a restricted pod gets values and changes from its sidecar, with the token of its service account', async () => {
    const { admin, client, folder, addresses, pem } = await useCluster({ access: true });
    const kubernetes = stoppedAtEnd(await TestCluster.start({ nodes: 1 }));
    const kubectl = (args: string, input?: string): Promise<string> => kubernetes.run('kubectl', args.split(' '), input);
    const keys = writeIn(folder, 'keys.json', await kubectl('get --raw /openid/v1/jwks'));
    await admin.runAll(
      `issuer create k8s --preset kubernetes --url https://kubernetes.default.svc --audience env-cli --keys ${keys}`,
      'access grant k8s:payments/api consumer payments/prod',
      'set payments/prod LOG_LEVEL=info --create',
    );
    await kubernetes.createNamespace('payments', { 'pod-security.kubernetes.io/enforce': 'restricted' });
    await kubectl(`create configmap env-cli-ca -n payments --from-file ${pem('ca')}`);
    await kubectl('apply -f -', readFileSync('deploy/sidecar/deployment.yaml', 'utf8').replace(/[\w.-]+\.svc:7371/, addresses));

    const logged = (line: string): Promise<boolean> =>
      eventually(line, () => {
        expect(kubernetes.kubelet.logs('payments/api')).toContain(line);
        return true;
      });
    await logged('LOG_LEVEL is info');
    await client.environments.set('payments/prod', { LOG_LEVEL: 'debug' });
    await logged('LOG_LEVEL is debug');
  }, 600_000);
});
