import { readFileSync } from 'node:fs';
import { seal } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { atEnd, closedAtEnd } from '../../kit/lifetime.ts';
import { Program } from '../../kit/program.ts';
import { DeliverySetup } from '../kubernetes/environments/delivery-setup.ts';
import { describeKubernetes } from '../kubernetes/support/requirements.ts';
import { RecordingServer } from '../../support/recording-server.ts';
import { type Health, startArgo, startFlux } from './controllers.ts';
import { GitServer } from './git-server.ts';

const waitMsMax = 120_000;
const example = readFileSync('deploy/gitops/environments/payments.yaml', 'utf8');
/** The name belongs to another namespace. */
const refused = JSON.stringify({
  apiVersion: 'env-cli.io/v1',
  kind: 'Environment',
  metadata: { namespace: 'shop', name: 'wrong' },
  spec: { name: 'bank/accounts' },
});

/** Returns the Secret after three commits. */
async function followCommits(setup: DeliverySetup, git: GitServer, health: Health): Promise<Record<string, string> | null> {
  const becomes = (wanted: string) => eventually(`the health ${wanted}`, async () => (await health()) === wanted, waitMsMax);
  await eventually('the object', () => setup.kube.get('Environment', 'shop/payments'), waitMsMax);
  expect(await health()).toBe('waiting');
  await setup.startOperator();
  await becomes('healthy');
  expect(await setup.kube.secret('shop/payments')).toEqual({ LOG_LEVEL: 'info', TIMEOUT_SECONDS: '30' });

  git.commit(example, refused);
  await becomes('failed');

  const { publicKey } = await setup.client.environments.sealingKey();
  const value = seal({ publicKey, environment: 'shop/payments', variable: 'KEY', value: 'hunter2' });
  git.commit(`${example.replace('info', 'debug')}    - ${JSON.stringify({ name: 'KEY', secret: true, value })}`);
  await setup.delivered('shop/payments', 'LOG_LEVEL', 'debug');
  await becomes('healthy');
  expect(await setup.kube.get('Environment', 'shop/wrong')).toBeNull();
  return await setup.kube.secret('shop/payments');
}

// The first run builds the controllers, which takes about 15 minutes of processor time.
describeKubernetes('real controllers with the examples of deploy/gitops', {}, () => {
  test.each([
    ['Flux', startFlux],
    ['Argo CD', startArgo],
  ])(
    '%s waits for the Secret, reports a refused object, prunes it, and delivers a sealed value',
    async (_name, start) => {
      const setup = new DeliverySetup();
      const git = closedAtEnd(await GitServer.start());
      const outside = closedAtEnd(await RecordingServer.start());
      atEnd(() => setup.stop());
      await setup.start();
      git.commit(example);
      const { kube } = setup;
      const { folder } = kube.server;
      const common = {
        ...outside.confinement,
        PATH: process.env['PATH'],
        HOME: folder,
        TMPDIR: folder,
        KUBECONFIG: kube.server.kubeconfig('gitops'),
      };
      const health = await start({
        kube,
        repository: git.url,
        run: (command, env) => new Program(command, { env: { ...common, ...env } }),
      });
      expect(await followCommits(setup, git, health)).toEqual({ LOG_LEVEL: 'debug', TIMEOUT_SECONDS: '30', KEY: 'hunter2' });
    },
    2_400_000,
  );
});
