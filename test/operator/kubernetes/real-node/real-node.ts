import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { eventually } from '@env-cli/support/testing';

import { saveImage } from '../../../operations/deploy/image/build.ts';
import type { Program, ProgramOptions } from '../../../kit/program.ts';
import { condaPrograms } from '../../../support/conda-programs.ts';
import { debianPrograms } from '../../../support/debian-programs.ts';
import { toolPath } from '../support/requirements.ts';
import { productImages, writeBusyboxImage } from './images.ts';
import { Isolation } from './isolation.ts';
import { firstPrograms, kubeconfig, laterPrograms, nodeFiles } from './settings.ts';

const condaPackages = ['kubernetes-server=1.34.3', 'etcd=3.4.16', 'coredns=1.8.4'];
const debianPackages = [
  ...'containerd runc containernetworking-plugins iptables busybox-static'.split(' '),
  ...'libip4tc2 libip6tc2 libmnl0 libnetfilter-conntrack3 libnfnetlink0 libnftnl11 libseccomp2 libxtables12'.split(' '),
];
const startMsMax = 600_000;

/** One node of Kubernetes with its control plane, containerd, a kubelet, kube-proxy and CoreDNS, all in an {@link Isolation}. */
export class RealNode {
  readonly #isolation: Isolation;
  readonly #env: Readonly<Record<string, string>>;
  readonly #programs = new Map<string, Program>();

  private constructor(isolation: Isolation, env: Readonly<Record<string, string>>) {
    this.#isolation = isolation;
    this.#env = env;
  }

  /** Installs missing programs, builds the images, and waits until the node is ready. */
  static async start(): Promise<RealNode> {
    const debian = found(debianPrograms('kubelet', debianPackages)).root;
    const folders = [
      ...condaPackages.map((requirement) => found(condaPrograms(requirement)).bin),
      ...(['kubectl', 'helm4'] as const).map((tool) => dirname(toolPath(tool))),
    ];
    const libraries = `${debian}/usr/lib/${process.arch === 'x64' ? 'x86_64' : 'aarch64'}-linux-gnu`;
    const node = new RealNode(await Isolation.start([debian, ...folders.map((bin) => dirname(bin))]), {
      PATH: [
        '/opt/bin',
        ...folders,
        `${debian}/usr/bin`,
        `${debian}/usr/sbin`,
        '/src/node_modules/.bin',
        '/usr/sbin',
        '/usr/bin',
      ].join(':'),
      LD_LIBRARY_PATH: libraries,
      XTABLES_LIBDIR: `${libraries}/xtables`,
      HOME: '/root',
      KUBECONFIG: kubeconfig,
    });
    try {
      await node.#boot(debian);
      return node;
    } catch (error) {
      await node.stop();
      throw error;
    }
  }

  /** Starts a shell script on the node, in the folder of the clone. */
  start(script: string, options?: ProgramOptions): Program {
    return this.#isolation.spawn(['sh', '-ec', script], this.#env, options);
  }

  /** Runs a shell script on the node and returns its output. Rejects if a command fails. */
  async run(script: string, stdin = ''): Promise<string> {
    return (await this.start(script, { stdin }).result()).expecting(0, script).stdout;
  }

  /** Creates a StorageClass and its volumes, which behave like disks of a cloud. With `tmpfsSize`, they can become full. */
  async addVolumes(className: string, count: number, size: string, tmpfsSize?: string): Promise<void> {
    const names = Array.from({ length: count }, (_, at) => `${className}-${at + 1}`);
    for (const name of names) {
      const mount = tmpfsSize === undefined ? '' : `mount -t tmpfs -o size=${tmpfsSize},mode=755 tmpfs /volumes/${name}`;
      await this.run(`mkdir -p /volumes/${name}\n${mount}\nmkdir -m 700 /volumes/${name}/lost+found`);
    }
    const storageClass = {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: className, annotations: { 'storageclass.kubernetes.io/is-default-class': String(!tmpfsSize) } },
      provisioner: 'kubernetes.io/no-provisioner',
      volumeBindingMode: 'WaitForFirstConsumer',
    };
    const here = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] };
    const volumes = names.map((name) => ({
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name },
      spec: {
        storageClassName: className,
        capacity: { storage: size },
        accessModes: ['ReadWriteOnce'],
        local: { path: `/volumes/${name}` },
        nodeAffinity: { required: { nodeSelectorTerms: [here] } },
      },
    }));
    await this.run('kubectl apply -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [storageClass, ...volumes] }));
  }

  async stop(): Promise<void> {
    await this.#isolation.stop();
  }

  async #boot(debian: string): Promise<void> {
    const { root } = this.#isolation;
    for (const [path, text] of Object.entries(nodeFiles(debian))) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text, { mode: 0o600 });
    }
    mkdirSync(join(root, 'opt/bin'), { recursive: true });
    for (const name of ['iptables', 'ip6tables'].flatMap((family) => [family, `${family}-save`, `${family}-restore`]))
      symlinkSync(`${debian}/usr/sbin/xtables-nft-multi`, join(root, 'opt/bin', name));
    writeBusyboxImage(join(root, 'tmp'), join(debian, 'bin/busybox'));
    await saveImage(join(root, 'tmp/env-cli.tar'), productImages);

    await this.#startAll(firstPrograms, 'ctr version && kubectl get --raw /readyz');
    await this.run('for image in /tmp/*.tar; do ctr -n k8s.io images import "$image"; rm "$image"; done');
    await this.#startAll(laterPrograms, 'kubectl wait node/node --for=condition=Ready');
  }

  async #startAll(programs: Readonly<Record<string, readonly string[]>>, readyCommand: string): Promise<void> {
    for (const [name, args] of Object.entries(programs))
      this.#programs.set(name, this.#isolation.spawn([name, ...args], this.#env));
    const ended = (): string | undefined => [...this.#programs].find(([, program]) => !program.isRunning)?.[0];
    await eventually(readyCommand, () => ended() ?? this.run(readyCommand), startMsMax);
    if (ended() !== undefined) throw new Error(`${ended()} has ended`);
  }
}

function found<T extends object>(result: T | { readonly missing: string }): T {
  if ('missing' in result) throw new Error(result.missing);
  return result;
}
