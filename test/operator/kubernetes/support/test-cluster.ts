import { atEnd } from '../../../kit/lifetime.ts';
import { runProgram } from '../../../kit/program.ts';
import { type ControlPlaneOptions, kubernetesOrSkip, KubernetesServer } from '../../../support/kubernetes-server.ts';
import { renderChart } from './chart.ts';
import { Kubelet } from './kubelet/kubelet.ts';
import type { Images } from './kubelet/sandbox.ts';
import { Objects } from './objects.ts';
import { OperatorProcess } from './operator-process.ts';
import { type Tool, toolPath } from './requirements.ts';

export interface TestClusterOptions extends Pick<ControlPlaneOptions, 'apiFlags'> {
  readonly controllers?: readonly string[];
  /** The number of nodes. Without nodes, no pod runs. */
  readonly nodes?: number;
  readonly images?: Images;
}

const controllersForPods = [
  'cronjob-controller',
  'disruption-controller',
  'ephemeral-volume-controller',
  'job-controller',
  'persistentvolume-binder-controller',
  'persistentvolume-protection-controller',
  'persistentvolumeclaim-protection-controller',
  'pod-garbage-collector-controller',
  'root-ca-certificate-publisher-controller',
];

/** A real control plane with the namespace `env-cli`, and optionally nodes that run pods. */
export class TestCluster extends Objects {
  readonly #operators: OperatorProcess[] = [];
  readonly #adminConfig: string = this.server.kubeconfig('admin');
  #operatorConfig: string | null = null;
  #kubelet: Kubelet | null = null;

  static async start({ nodes = 0, images = {}, controllers = [], apiFlags }: TestClusterOptions = {}): Promise<TestCluster> {
    const server = await KubernetesServer.start(kubernetesOrSkip()!, {
      controllers: ['serviceaccount-controller', ...controllers, ...(nodes > 0 ? controllersForPods : [])],
      apiFlags: { ...(nodes > 0 && { 'disable-admission-plugins': '' }), ...apiFlags },
      scheduler: nodes > 0,
    });
    const cluster = new TestCluster(server);
    atEnd(
      () => cluster.killOperators(),
      () => cluster.#operators.at(-1)?.describe() ?? '',
    );
    try {
      await cluster.createNamespace('env-cli', { 'pod-security.kubernetes.io/enforce': 'restricted' });
      if (nodes > 0) cluster.#kubelet = await Kubelet.start(cluster, nodes, images);
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  get kubelet(): Kubelet {
    if (this.#kubelet === null) throw new Error('this cluster was started without nodes');
    return this.#kubelet;
  }

  /** Applies the CRDs, accounts, roles and admission policies of the chart. */
  async installDefinitions(values: object = {}): Promise<void> {
    for (const object of await renderChart(values)) {
      if (/Definition|Account|Role|Admission/.test(object.kind)) await this.apply(object);
      if (object.kind === 'CustomResourceDefinition') await this.condition(object.kind, object.metadata.name, 'Established');
    }
  }

  /** Starts the operator as a process with the ServiceAccount of the chart. */
  async startOperator(args: readonly string[] = [], env: NodeJS.ProcessEnv = {}): Promise<OperatorProcess> {
    this.#operatorConfig ??= this.server.kubeconfig('operator', { token: await this.token('env-cli/env-cli-operator') });
    const operator = new OperatorProcess(args, { KUBECONFIG: this.#operatorConfig, ...this.#kubelet?.names.environment, ...env });
    this.#operators.push(operator);
    await operator.metrics();
    return operator;
  }

  async killOperators(): Promise<void> {
    await Promise.all(this.#operators.map((operator) => operator.stop('SIGKILL')));
  }

  /** Runs a tool with all permissions and returns its output. Rejects if it fails. */
  async run(tool: Tool, args: readonly string[], stdin = ''): Promise<string> {
    const env = { HOME: this.server.folder, KUBECONFIG: this.#adminConfig };
    return (await runProgram([toolPath(tool), ...args], { env, stdin })).stdout;
  }

  async stop(): Promise<void> {
    await this.killOperators();
    await this.#kubelet?.stop();
    await this.server.stop();
  }
}
