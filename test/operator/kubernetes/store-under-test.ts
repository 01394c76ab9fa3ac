import { eventually } from '@env-cli/support/testing';

import type { Store } from '../../../apps/operator/src/stores/store-access.ts';
import type { StoreStatus } from '../../../apps/operator/src/stores/store-spec.ts';
import type { Condition } from './support/objects.ts';
import type { OperatorProcess } from './support/operator-process.ts';
import { TestCluster } from './support/test-cluster.ts';

export const testMsMax = 600_000;
const key = 'env-cli/main';
const operatorArgs = ['--store-config=values', '--log-level=debug'];

/** The default Store, with its operator and a control plane of three nodes. */
export class StoreUnderTest {
  readonly cluster: TestCluster;
  operator!: OperatorProcess;

  private constructor(cluster: TestCluster) {
    this.cluster = cluster;
  }

  /** `regions` has the region of each node. By default, three nodes have only zones. */
  static async start(spec: object, regions: readonly string[] = []): Promise<StoreUnderTest> {
    const cluster = await TestCluster.start({ nodes: regions.length || 3 });
    const store = new StoreUnderTest(cluster);
    try {
      for (const [at, region] of regions.entries())
        await cluster.patch('Node', `node-${at + 1}`, { metadata: { labels: { 'topology.kubernetes.io/region': region } } });
      await cluster.installDefinitions();
      const data = { 'store.json': JSON.stringify({ image: 'env-cli:test', ...spec }) };
      await cluster.apply({ kind: 'ConfigMap', metadata: { namespace: 'env-cli', name: 'values' }, data });
      await store.startOperator();
      return store;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  async startOperator(): Promise<void> {
    this.operator = await this.cluster.startOperator(operatorArgs);
  }

  async restartOperator(): Promise<void> {
    await this.operator.stop('SIGKILL');
    await this.startOperator();
  }

  /** Kills the operator when it has logged a step of this kind, and starts another one. */
  async killOperatorAfter(step: string): Promise<void> {
    await eventually(`the step ${step}`, () => this.operator.output.includes(`"step":"${step}"`));
    await this.restartOperator();
  }

  async change(spec: object): Promise<void> {
    await this.cluster.patch('Store', key, { spec });
  }

  async reaches(condition: string): Promise<Condition> {
    return await this.cluster.condition('Store', key, condition, testMsMax / 2);
  }

  async status(): Promise<StoreStatus> {
    return (await this.cluster.get<Store>('Store', key))?.status ?? {};
  }

  async ids(role: string): Promise<number[]> {
    return ((await this.status()).members ?? []).filter((member) => member.role === role).map(({ id }) => id);
  }

  /** Waits until the Store is ready without this voter. */
  async replaces(id: number): Promise<void> {
    await eventually(`the removal of member ${id}`, async () => !(await this.ids('voter')).includes(id), testMsMax / 2);
    await this.reaches('Ready');
  }

  /** Runs `env-cli` in the pod of a voter. */
  async cli(command: string, input?: string): Promise<string> {
    const [id] = await this.ids('voter');
    return await this.cluster.kubelet.exec(`${key}-${id}-0`, ['env-cli', ...command.split(' ')], input);
  }

  async kubectl(command: string): Promise<string> {
    return await this.cluster.run('kubectl', ['-n', 'env-cli', ...command.split(' ')]);
  }

  async loseVolume(id: number): Promise<void> {
    await this.cluster.delete('PersistentVolumeClaim', `env-cli/data-main-${id}-0`);
    await this.cluster.delete('Pod', `${key}-${id}-0`, { gracePeriodSeconds: 0 });
  }

  async names(kind: string): Promise<string[]> {
    return (await this.cluster.list(kind, 'env-cli', 'env-cli.io/store=main')).map(({ metadata }) => metadata.name);
  }

  async podUids(): Promise<string[]> {
    return (await this.cluster.list('Pod', 'env-cli', 'env-cli.io/store=main')).map(({ metadata }) => metadata.uid);
  }
}
