import { type Client, type ClusterCallers, connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { afterEach, expect, test } from '@jest/globals';

import { examine } from '../../consensus/cluster/examine.ts';
import { describeWhere } from '../../support/capability.ts';
import { chromiumMissing } from './browser.ts';
import { Stage } from './stage.ts';

const connectionsMax = 40;

describeWhere('the heaviest callers of three members with TLS', chromiumMissing, () => {
  const stage = new Stage(3, 'all', () => Promise.resolve({ flags: [`--connections-max=${connectionsMax}`] }));
  const clients: Client[] = [];
  afterEach(() => Promise.all(clients.splice(0).map((client) => client.close())));

  // The administrator knows only member 1, and the programs use only member 3.
  const admin = () => stage.site.admin.with({ env: { ENV_CLI_ENDPOINT: stage.site.processes.member(1).apiAddress } });
  const cli = (line: string) => admin().attempt(line);
  const findings = async (prefix: string) =>
    (await examine(admin().env, '--timeout', '1m')).findings.filter(({ id }) => id.startsWith(prefix));

  /** Returns a function that opens one more client of a new service. */
  async function service(name: string, role: 'maintainer' | 'operator' | 'admin' = 'maintainer'): Promise<() => Promise<Client>> {
    const namespace = role === 'maintainer' ? 'default' : '*';
    await stage.admin.access.change([{ give: { subject: `service:default/${name}`, role, namespace, environments: '' } }]);
    const { token } = await stage.admin.identities.createToken(name);
    const tls = { caFile: stage.site.pem('ca') };
    const options = { tls, credentials: () => Promise.resolve(token), followLeader: false, timeoutMs: 60_000 };
    return async () => {
      const client = await connect(stage.site.processes.member(3).apiAddress, options);
      clients.push(client);
      await client.access.whoAmI();
      return client;
    };
  }

  test('idle connections are listed, and become a finding and a metric only near the limit', async () => {
    const open = await service('leak');
    while (clients.length < 22) await open();
    const { callers } = JSON.parse((await cli('cluster status --callers -o json')).stdout) as ClusterCallers;
    expect(callers.find(({ name }) => name === 'service:default/leak')).toMatchObject({ connections: 22, heavyIn: [] });
    expect(await findings('caller-')).toEqual([]);
    while (clients.length < 33) await open();
    expect(await findings('caller-')).toMatchObject([
      { id: 'caller-connections', next: 'env-cli access block service:default/leak' },
    ]);
    const metrics = await fetch(`http://127.0.0.1:${stage.site.processes.member(3).metricsPort}/metrics`);
    expect(await metrics.text()).toContain('env_cli_heavy_callers{resource="connections"} 1');

    const visitor = await stage.person('/cluster');
    await visitor.sees('env-cli access block service:default/leak');
    const table = visitor.page.getByRole('group', { name: 'Heaviest callers' });
    expect(await table.getByRole('row').nth(1).textContent()).toContain('service:default/leakheavy: connections');
    await table.scrollIntoViewIfNeeded();
    await visitor.inspect('callers');
  });

  test('only administrators learn who has filled the quota, and the proposed block can be undone', async () => {
    const [loop, operator] = [await (await service('loop'))(), await (await service('watcher', 'operator'))()];
    await stage.admin.cluster.setQuota(16 * 2 ** 20);
    const fill = async (): Promise<void> => {
      for (let n = 0; n < 200; n++)
        await loop.environments.set('loop', { LARGE: `${n}`.padEnd(200_000, 'x') }, { createIfAbsent: true });
    };
    await expect(fill()).rejects.toMatchObject({ reason: 'NOSPACE' });
    const command = 'env-cli access block service:default/loop';
    await until(async () => (await cli('cluster alarms')).stderr.includes(`'${command}'`), 60_000);
    expect(await findings('caller-space')).toMatchObject([{ next: command }]);
    expect((await cli('cluster status --callers')).stderr).toContain(`'${command}'`);

    await until(async () => (await operator.cluster.alarms()).alarms.length > 0, 60_000);
    expect((await operator.cluster.alarms()).alarms[0]!.nextStep).not.toContain('loop');
    await expect(operator.cluster.callers()).rejects.toMatchObject({ reason: 'ACCESS_DENIED' });

    expect((await cli(command)).exitCode).toBe(0);
    const isAccepted = () =>
      loop.environments.get('loop').then(
        () => true,
        () => false,
      );
    await until(async () => !(await isAccepted()) && (await findings('caller-space')).length === 0, 60_000);
    expect((await cli(command.replace('block', 'unblock'))).exitCode).toBe(0);
    await until(isAccepted, 60_000);
  });

  test('no block is proposed for another administrator', async () => {
    const { callers } = await (await (await service('root', 'admin'))()).cluster.callers();
    expect(callers.find(({ name }) => name === 'alice')).toMatchObject({ blockable: false });
  });
});
