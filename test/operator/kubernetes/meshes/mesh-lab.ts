import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { eventually } from '@env-cli/support/testing';

import { Program } from '../../../kit/program.ts';
import { replaced } from '../../../support/examples.ts';
import { HashicorpServer, managementToken } from '../../../support/hashicorp-servers.ts';
import { DeliverySetup } from '../environments/delivery-setup.ts';
import { toolPath } from '../support/requirements.ts';
import type { Pod } from './history.ts';
import { propagationSeconds } from './traffic.ts';

/** Replacements in the files of deploy/meshes, by their names. */
export type Edits = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** A control plane with the operator and the types of routes, a server of Consul, and a shell for the commands of docs/platforms/meshes.md. */
export class MeshLab extends DeliverySetup {
  /** The pods that start with this value of LOG_LEVEL never get ready. */
  failingLevel: string | null = null;
  namespace = '';
  #consul: HashicorpServer | null = null;
  #namespaceCount = 0;
  #podCount = 0;

  async open(consulBin: string, controllers: readonly string[] = []): Promise<void> {
    await this.start({ controllers, apiFlags: { 'etcd-compaction-interval': '0' } });
    this.#consul = await HashicorpServer.start('consul', consulBin);
    await this.#define('networking.istio.io', 'VirtualService');
    await this.#define('gateway.networking.k8s.io', 'HTTPRoute');
    // All trials share one Store, so its delete brake would keep the environments of the later ones.
    await this.kube.patch('Store', 'env-cli/main', { metadata: { annotations: { 'env-cli.io/delete-brake': '100' } } });
    await this.startOperator();
    // These programs record their effect in the API server, so that its revisions order all events.
    const record = 'kubectl create configmap -n "$NAMESPACE"';
    const chain = 'curl -fsS -H "X-Consul-Token: $CONSUL_HTTP_TOKEN" "$CONSUL_HTTP_ADDR/v1/discovery-chain/payments"';
    const programs = {
      sleep: `[ "$1" -lt ${propagationSeconds} ] || ${record} "wait-$$"`,
      consul: `${join(consulBin, 'consul')} "$@" || exit\ncase "$1 $2" in 'config write' | 'config delete') ${record} "consul-$$" --from-literal "chain=$(${chain})" ;; esac`,
    };
    mkdirSync(this.#path('bin'));
    for (const [name, text] of Object.entries(programs))
      writeFileSync(this.#path(`bin/${name}`), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  }

  async close(): Promise<void> {
    await Promise.all([this.stop(), this.#consul?.stop()]);
  }

  /** Creates a namespace that takes the place of `shop`, and a copy of deploy/meshes for it. */
  async enter(edits: Edits = {}): Promise<void> {
    this.namespace = `shop-${++this.#namespaceCount}`;
    this.failingLevel = null;
    await this.kube.createNamespace(this.namespace);
    rmSync(this.#path('deploy'), { recursive: true, force: true });
    cpSync('deploy/meshes', this.#path('deploy/meshes'), { recursive: true });
    for (const name of ['trial.sh', 'workloads.yaml', 'next.yaml', 'istio/routes.yaml', 'linkerd/routes.yaml']) {
      const text = replaced(readFileSync(`deploy/meshes/${name}`, 'utf8'), edits[name] ?? {});
      writeFileSync(this.#path(`deploy/meshes/${name}`), text.replaceAll('shop', this.namespace));
    }
  }

  /** Runs a command, and starts pods meanwhile. Rejects with its output if it fails. */
  async run(command: string): Promise<string> {
    const env = {
      PATH: [this.#path('bin'), dirname(toolPath('kubectl')), process.env['PATH']].join(':'),
      HOME: this.#path('.'),
      KUBECONFIG: this.#path('admin.kubeconfig'),
      NAMESPACE: this.namespace,
      CONSUL_HTTP_ADDR: this.#consul!.address,
      CONSUL_HTTP_TOKEN: managementToken,
    };
    const program = new Program(['/bin/sh', '-ec', `cd "$HOME"\n${command.replaceAll('-n shop ', `-n ${this.namespace} `)}`], {
      env,
    });
    await this.startPodsUntil(command, () => !program.isRunning);
    return (await program.result()).expecting(0, command).stdout;
  }

  /** Does the work of a kubelet: a pod starts when its Secret exists, and keeps the content that it found. */
  async startPodsUntil(what: string, isDone: (pods: readonly Pod[]) => boolean): Promise<void> {
    const look = async (): Promise<boolean> => {
      const pods = await this.kube.list<Pod>('Pod', this.namespace);
      for (const { metadata, spec } of pods.filter(({ status }) => status.phase === 'Pending')) {
        const level = (await this.kube.secret(`${this.namespace}/${spec.containers[0].envFrom[0].secretRef.name}`))?.[
          'LOG_LEVEL'
        ];
        if (level === undefined || level === this.failingLevel) continue;
        const status = {
          phase: 'Running',
          message: level,
          podIP: `192.0.2.${++this.#podCount}`,
          conditions: [{ type: 'Ready', status: 'True' }],
        };
        await this.kube.patch('Pod', `${this.namespace}/${metadata.name}`, { status }, 'status');
      }
      return isDone(pods);
    };
    await eventually(what, look, 300_000);
  }

  #path(name: string): string {
    return join(this.kube.server.folder, name);
  }

  /** A type without a schema. test/operations/deploy/meshes.platforms.test.ts checks the routes against the real ones. */
  async #define(group: string, kind: string): Promise<void> {
    const plural = `${kind.toLowerCase()}s`;
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    await this.kube.apply({
      kind: 'CustomResourceDefinition',
      metadata: { name: `${plural}.${group}`, annotations: { 'api-approved.kubernetes.io': 'unapproved, only for tests' } },
      spec: {
        group,
        scope: 'Namespaced',
        names: { kind, plural },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    });
    await this.kube.condition('CustomResourceDefinition', `${plural}.${group}`, 'Established');
  }
}
