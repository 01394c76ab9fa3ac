import { chmodSync, copyFileSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import type { IContainer } from 'kubernetes-models/v1';

import { Program, type ProgramOptions } from '../../../../kit/program.ts';
import type { Objects } from '../objects.ts';
import type { Names } from './names.ts';
import type { Pod } from './pod.ts';
import { expanded, variablesOf } from './sources.ts';
import type { Volumes } from './volumes.ts';

/** For the tag of an image, the built clone with its programs. All other tags get this clone. */
export type Images = Readonly<Record<string, string>>;

/** What the containers of a pod share. */
export interface PodContext {
  readonly objects: Objects;
  readonly names: Names;
  readonly images: Images;
  readonly pod: Pod;
  readonly folder: string;
  readonly volumes: Volumes;
}

type Mount = readonly [from: string, to: string, access: 'ro' | 'rw'];

const containerfile = readFileSync('deploy/Containerfile', 'utf8');
const imageVariables = Object.fromEntries(
  /^ENV (.*)/m
    .exec(containerfile)![1]!
    .split(' ')
    .map((pair) => pair.split('=')),
) as Record<string, string>;
const imageUser = 10_001;
const imageMounts = (clone: string): Mount[] => [
  ...['/usr', '/bin', '/lib', '/lib64', '/etc/alternatives'].filter(existsSync).map((path): Mount => [path, path, 'ro']),
  ...['node_modules', 'apps', 'libs', 'dist'].map((path): Mount => [resolve(clone, path), `/opt/env-cli/${path}`, 'ro']),
];
const devices = ['/dev/null', '/dev/urandom'];

/** The file system, user and variables of a container. Each image consists of the programs of this machine and the build of a clone. */
export class Sandbox {
  readonly #context: PodContext;
  readonly #container: IContainer;
  readonly #root: string;
  #variables: Record<string, string> = {};

  constructor(context: PodContext, container: IContainer) {
    this.#context = context;
    this.#container = container;
    this.#root = join(context.folder, 'containers', container.name);
  }

  /** Starts the command of the container. A foreign image without a command only waits. */
  async start(): Promise<Program> {
    const { image = '', command, args = [] } = this.#container;
    this.#variables = await variablesOf(this.#context.objects, this.#context.pod, this.#container);
    if (!existsSync(this.#root)) this.#create();
    writeFileSync(`${this.#root}.message`, '');
    chmodSync(`${this.#root}.message`, 0o666);
    if (command === undefined && !image.includes('env-cli'))
      return this.exec(['sh', '-c', 'trap exit TERM; sleep infinity & wait']);
    return this.exec([...(command ?? ['env-cli-server']), ...args].map((word) => expanded(word, this.#variables)));
  }

  /** Runs a command as process 1 of new namespaces. Its mounts and children end with it, and it ends with this process at the latest. */
  exec(command: readonly string[], options: ProgramOptions = { outlivesTest: true }): Program {
    const { pod, objects } = this.#context;
    const {
      runAsUser = imageUser,
      runAsGroup = imageUser,
      fsGroup = runAsGroup,
    } = { ...pod.spec.securityContext, ...this.#container.securityContext };
    const steps = [
      ['setpriv', '--pdeathsig=KILL', 'unshare', '--mount', '--pid', '--kill-child'],
      ['sh', '-ec', 'mount --all --no-mtab --fstab "$0.fstab"; exec chroot "$0" "$@"', this.#root],
      ['setpriv', `--reuid=${runAsUser}`, `--regid=${runAsGroup}`, `--groups=${fsGroup}`, '--no-new-privs', '--pdeathsig=KILL'],
      ['env', `--chdir=${this.#container.workingDir ?? '/'}`, ...command],
    ];
    const variables = {
      PATH: '/opt/env-cli/node_modules/.bin:/usr/sbin:/usr/bin:/sbin:/bin',
      HOME: '/',
      HOSTNAME: pod.metadata.name,
      KUBERNETES_SERVICE_HOST: '127.0.0.1',
      KUBERNETES_SERVICE_PORT: new URL(objects.server.address).port,
      AWS_EC2_METADATA_DISABLED: 'true',
      ...imageVariables,
      ...this.#variables,
      NODE_OPTIONS: `--require=/.cluster/network.cjs ${this.#variables['NODE_OPTIONS'] ?? ''}`,
      TEST_CLUSTER_NAMES: '/.cluster/names.json',
      TEST_POD_NAMESPACE: pod.metadata.namespace,
      TEST_POD_ADDRESS: pod.status.podIP,
    };
    return new Program(steps.flat(), { ...options, env: variables });
  }

  terminationMessage(): string {
    return readFileSync(`${this.#root}.message`, 'utf8');
  }

  #create(): void {
    const { names, images, volumes } = this.#context;
    const { image = '', volumeMounts = [], securityContext } = this.#container;
    const clone = images[image.split(':').at(-1)!] ?? '.';
    const root = this.#root;
    const folders: Mount[] = [...imageMounts(clone), [names.folder, '/.cluster', 'ro']];
    for (const { name, mountPath, subPath = '', readOnly } of volumeMounts)
      folders.push([join(volumes.folders.get(name)!, subPath), mountPath, readOnly === true ? 'ro' : 'rw']);
    const files: Mount[] = [
      ...devices.map((path): Mount => [path, path, 'rw']),
      [`${root}.message`, '/dev/termination-log', 'rw'],
    ];
    for (const path of ['dev', 'proc', 'tmp', 'opt/env-cli']) mkdirSync(join(root, path), { recursive: true });
    for (const [, to] of files) writeFileSync(join(root, to), '');
    symlinkSync('/proc/self/fd', join(root, 'dev/fd'));
    copyFileSync(join(clone, 'package.json'), join(root, 'opt/env-cli/package.json'));
    // All other folders belong to root, so the user of the container cannot write them.
    if (securityContext?.readOnlyRootFilesystem !== true) chmodSync(join(root, 'tmp'), 0o1777);
    const lines = [...folders, ...files].map(([from, to, access]) => [
      from,
      join(root, to),
      'none',
      `bind,${access},X-mount.mkdir`,
    ]);
    lines.push(['proc', join(root, 'proc'), 'proc', 'defaults']);
    writeFileSync(
      `${root}.fstab`,
      lines.map((fields) => `${fields.map((field) => field.replaceAll(' ', '\\040')).join(' ')}\n`).join(''),
    );
  }
}

/** Sends a signal to the command of a sandbox. `unshare` does not pass signals on. */
export function signalCommand(program: Program, signal: NodeJS.Signals): void {
  if (!program.isRunning) return;
  try {
    const child = Number.parseInt(readFileSync(`/proc/${program.pid}/task/${program.pid}/children`, 'utf8'), 10);
    process.kill(child > 0 ? child : program.pid, signal);
  } catch {
    // The command has just ended.
  }
}
