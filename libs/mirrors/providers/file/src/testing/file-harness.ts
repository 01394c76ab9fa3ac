import { createHmac } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { parseEnv } from 'node:util';

import type { MirrorDefinition } from '@env-cli/mirroring';
import {
  type AttemptEvent,
  type CloudProvider,
  defaultOutboxLimits,
  OutboxWorker,
  type OutboxSource,
  type ReportSink,
} from '@env-cli/outbox';
import { FakeCluster, FakeHost } from '@env-cli/outbox/testing';

import { type Disk, nodeDisk } from '../disk.ts';
import { fileProviderOn } from '../file-provider.ts';
import { fileDefinition } from '../file-target.ts';
import type { FileFormatName } from '../format.ts';
import { manifestFolder } from '../names.ts';
import type { CrashingDisk } from './crashing-disk.ts';

/** HMAC-SHA-256 with a test key. */
export function hash(bytes: Uint8Array): string {
  return createHmac('sha256', 'a key').update(bytes).digest('hex').slice(0, 32);
}

/** An outbox worker of one member, with its connection to the cluster. */
export interface Process {
  readonly worker: OutboxWorker;
  readonly events: AttemptEvent[];
  readonly alarms: string[];
  /** Disconnects the member from the cluster. It does not notice that another member leads. */
  readonly cut: () => void;
  /** Ends the process. */
  readonly kill: () => void;
}

/** A folder, a cluster in memory, and members that mirror environments to the folder. */
export class FileHarness {
  readonly host = new FakeHost();
  readonly cluster = new FakeCluster();
  readonly directory: string;
  readonly format: FileFormatName;
  readonly #parent = mkdtempSync(join(tmpdir(), 'env-cli-files-'));
  readonly #workers: OutboxWorker[] = [];
  readonly #diskCalls = new Set<Promise<void>>();

  constructor(format: FileFormatName = 'dotenv') {
    this.format = format;
    this.directory = join(this.#parent, 'envs');
  }

  define(over: Partial<MirrorDefinition> = {}): void {
    this.cluster.define(1, { ...fileDefinition(this.directory, this.format), ...over });
  }

  /** A provider for the folder without a worker, for mirror `default/files` of cluster `c1`. */
  provider(disk: Disk = nodeDisk): CloudProvider {
    const definition = fileDefinition(this.directory, this.format);
    return fileProviderOn(disk, definition, { owner: { clusterId: 'c1', mirror: 'default/files' }, hash });
  }

  /** Starts a leader on a machine that will crash. */
  async startLeaderOn(machine: CrashingDisk): Promise<Process> {
    const process = this.start(this.#waitedFor(machine.disk));
    machine.onCrash = process.kill;
    return this.takeOver(process);
  }

  /** Starts the leader of a new term, and waits until its delay for the previous leader is over. */
  startLeader(): Promise<Process> {
    return this.takeOver(this.start(this.#waitedFor(nodeDisk)));
  }

  /** Makes a worker the leader of a new term, and waits until its delay for the previous leader is over. */
  async takeOver(process: Process): Promise<Process> {
    this.cluster.term++;
    process.worker.leadership({ term: this.cluster.term });
    await this.host.advance(3_100);
    return process;
  }

  /** Starts a worker without leadership. The clock does not stop during its disk calls. */
  start(disk: Disk): Process {
    const cut = new AbortController();
    const events: AttemptEvent[] = [];
    const alarms: string[] = [];
    const worker = new OutboxWorker({
      cluster: { clusterId: 'c1', epoch: 1 },
      source: reachedUntil(this.cluster, cut.signal),
      reports: reachedUntil(this.cluster, cut.signal),
      imports: this.cluster,
      open: (definition, context) => fileProviderOn(disk, definition, context),
      hash,
      host: this.host,
      observer: {
        attempted: (event) => events.push(event),
        alarm: ({ reason }) => alarms.push(reason),
        transientError: () => {},
      },
      limits: defaultOutboxLimits,
    });
    this.cluster.onChange(() => worker.changed());
    this.#workers.push(worker);
    const kill = () => {
      cut.abort();
      worker.leadership(null);
    };
    return { worker, events, alarms, cut: () => cut.abort(), kill };
  }

  /** Waits until a condition holds. The clock stops during disk calls. */
  until(holds: () => boolean): Promise<void> {
    return this.host.until(holds, () => this.working());
  }

  /** Waits until no delivery is pending. */
  settled(): Promise<void> {
    return this.until(() => this.cluster.dueOf(1).length === 0);
  }

  /** Advances the clock, and waits for all work that starts in this time. */
  async advance(ms: number): Promise<void> {
    let over = false;
    this.host.after(ms, () => (over = true));
    await this.until(() => over);
  }

  /** Writes a file as another program would. */
  changeExternally(file: string, text: string): void {
    mkdirSync(dirname(join(this.directory, file)), { recursive: true });
    writeFileSync(join(this.directory, file), text);
  }

  /** All files except the manifest, by their path in the folder. */
  files(): Record<string, string> {
    return Object.fromEntries(this.#paths('').map((path) => [path, readFileSync(join(this.directory, path), 'utf8')]));
  }

  /** The variables in the mirrored files, by environment. */
  environments(): Record<string, Record<string, string>> {
    const extension = this.format === 'dotenv' ? '.env' : '.json';
    const read = (text: string) => (this.format === 'dotenv' ? parseEnv(text) : JSON.parse(text));
    const mirrored = Object.entries(this.files()).filter(([path]) => path.endsWith(extension));
    return Object.fromEntries(mirrored.map(([path, text]) => [path.slice(0, -extension.length), { ...read(text) }]));
  }

  /** The variables that the files should contain, by environment. */
  wanted(): Record<string, Record<string, string>> {
    return Object.fromEntries([...this.cluster.selected(1)].map(([name, variables]) => [name, { ...variables }]));
  }

  /** The names in the manifest folder. */
  manifest(): string[] {
    return listed(join(this.directory, manifestFolder));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#workers.map((worker) => worker.stop(0)), this.host.advance(0)]);
    rmSync(this.#parent, { recursive: true });
  }

  /** Resolves when a running disk call ends; null if there is none. */
  working(): Promise<unknown> | null {
    return this.#diskCalls.size === 0 ? null : Promise.race(this.#diskCalls);
  }

  /** Stops the clock during disk calls. */
  #waitedFor(disk: Disk): Disk {
    const wait = <T>(call: Promise<T>): Promise<T> => {
      const end = call.then(
        () => void this.#diskCalls.delete(end),
        () => void this.#diskCalls.delete(end),
      );
      this.#diskCalls.add(end);
      return call;
    };
    return {
      stat: (path) => wait(disk.stat(path)),
      read: (path, bytesMax) => wait(disk.read(path, bytesMax)),
      list: (path) => wait(disk.list(path)),
      create: (path, bytes, access) => wait(disk.create(path, bytes, access)),
      makeFolder: (path) => wait(disk.makeFolder(path)),
      makeRoot: (path) => wait(disk.makeRoot(path)),
      realPath: (path) => wait(disk.realPath(path)),
      rename: (from, to) => wait(disk.rename(from, to)),
      link: (from, to) => wait(disk.link(from, to)),
      unlink: (path) => wait(disk.unlink(path)),
      removeFolder: (path) => wait(disk.removeFolder(path)),
      syncFolder: (path) => wait(disk.syncFolder(path)),
    };
  }

  #paths(folder: string): string[] {
    return listed(join(this.directory, folder)).flatMap((name) => {
      const path = join(folder, name);
      if (path === manifestFolder) return [];
      return statSync(join(this.directory, path)).isDirectory() ? this.#paths(path) : [path];
    });
  }
}

function listed(folder: string): string[] {
  try {
    return readdirSync(folder).toSorted();
  } catch {
    return [];
  }
}

function reachedUntil(cluster: FakeCluster, cut: AbortSignal): OutboxSource & ReportSink {
  const reach = <T>(call: () => Promise<T>) => (cut.aborted ? Promise.reject(new Error('no leader')) : call());
  return {
    mirrors: () => reach(() => cluster.mirrors()),
    due: (...query) => reach(() => cluster.due(...query)),
    held: (...query) => reach(() => cluster.held(...query)),
    snapshots: (...query) => reach(() => cluster.snapshots(...query)),
    recentNames: (mirror, environment) => reach(() => cluster.recentNames(mirror, environment)),
    earlier: (...query) => reach(() => cluster.earlier(...query)),
    deliveredMs: (...query) => reach(() => cluster.deliveredMs(...query)),
    reported: (...query) => reach(() => cluster.reported(...query)),
    deliveryOf: (...query) => reach(() => cluster.deliveryOf(...query)),
    withheld: (...query) => reach(() => cluster.withheld(...query)),
    namesIn: (mirror, range) => reach(() => cluster.namesIn(mirror, range)),
    record: (mirror, change) => cluster.record(mirror, change),
    propose: (...reports) => reach(() => cluster.propose(...reports)),
  };
}
