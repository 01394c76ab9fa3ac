import { rmSync } from 'node:fs';
import { join } from 'node:path';

import { freePorts } from '../../../../apps/server/src/testing/free-ports.ts';
import { writeIn } from '../../../kit/folder.ts';
import type { Program } from '../../../kit/program.ts';
import type { User } from '../../../kit/user.ts';
import type { Server } from '../server.ts';
import type { Place } from './folder-place.ts';
import type { World } from './model.ts';

const people = Array.from({ length: 10 }, (_, at) => `person${at}x`);
const machinesMax = 3;

/** Member processes behind one proxy, which forwards to the machine that acts. Only commands cause backups. */
export class RealWorld implements World {
  readonly faults: Place['faults'];
  readonly begin: Place['begin'];
  readonly end: Place['end'];
  readonly backups: Place['backups'];
  readonly #server: Server;
  readonly #flags: readonly string[];
  readonly #ports: readonly number[];
  readonly #programs = new Map<number, Program>();
  /** The name of each removal, at the place of its person. */
  readonly #removals: string[] = [];
  #admin!: User;

  private constructor(server: Server, place: Place, placeFlag: string, ports: readonly number[]) {
    this.#server = server;
    this.#flags = [placeFlag, '--backup-change-pause=1h', '--backup-keep-count=2'];
    this.#ports = ports;
    ({ faults: this.faults, begin: this.begin, end: this.end, backups: this.backups } = place);
  }

  static async create(server: Server, place: Place, placeFlag: string): Promise<RealWorld> {
    const world = new RealWorld(server, place, placeFlag, await freePorts(machinesMax));
    await world.#at(0).start(...world.#flags);
    world.#programs.set(0, server.program);
    const admin = (world.#admin = await server.firstAdmin());
    writeIn(server.folder, 'env-cli-master.key', (await server.run('key')).stdout);
    await admin.runAll('set shop/prod FIRST=1 --create', ...people.map((name) => `invite ${name} --grant viewer:shop/prod`));
    // The earlier backups lack the login.
    await admin.run('backup --now');
    await place.begin('emptied');
    await admin.run('backup --now');
    await world.clearLostAlarm(0);
    return world;
  }

  async start(machine: number): Promise<string | null> {
    const program = this.#at(machine).spawn(...this.#flags);
    this.#programs.set(machine, program);
    const isServing = await program.waitFor('the member listens').then(Boolean, () => false);
    if (!isServing) return (await program.result()).expecting(4, 'the start').stderr;
    await this.backUp(machine);
    return null;
  }

  async stop(machine: number, how: 'graceful' | 'kill'): Promise<void> {
    await this.#programs.get(machine)!.stop(how === 'kill' ? 'SIGKILL' : 'SIGTERM');
  }

  async change(machine: number, name: string): Promise<void> {
    const person = name.startsWith('removal') ? people[this.#removals.push(name) - 1]! : null;
    await this.#adminAt(machine).run(person === null ? `set shop/prod ${name}=1` : `access remove ${person} --yes`);
  }

  async changesOf(machine: number): Promise<readonly string[]> {
    const admin = this.#adminAt(machine);
    const grants = await admin.output('access status -o json');
    const values = (await admin.output('get shop/prod')).match(/value\d+/g) ?? [];
    return [...values, ...this.#removals.filter((_, at) => !grants.includes(people[at]!))];
  }

  async backUp(machine: number): Promise<void> {
    await this.#adminAt(machine).attempt('backup --now');
  }

  async alarmsOf(machine: number): Promise<readonly string[]> {
    return (await this.#adminAt(machine).attempt('cluster alarms')).stdout.match(/backups?-(newer|lost)/g) ?? [];
  }

  delivers(): null {
    return null;
  }

  async overrule(machine: number): Promise<void> {
    const admin = this.#adminAt(machine);
    await admin.attempt(/env-cli (backup --now --\w+)/.exec((await admin.attempt('cluster alarms')).output)![1]!);
  }

  async clearLostAlarm(machine: number): Promise<void> {
    await this.#adminAt(machine).attempt('cluster alarms --clear backups-lost:1');
  }

  async run(_machine: number, line: string): Promise<void> {
    (await this.#server.runInShell(line)).expecting(0, line);
  }

  copyDisk(machine: number): () => void {
    return this.#at(machine).copyData();
  }

  loseDisk(machine: number): void {
    rmSync(this.#at(machine).dataDir, { recursive: true, force: true });
  }

  #adminAt(machine: number): User {
    this.#at(machine);
    return this.#admin;
  }

  #at(machine: number): Server {
    this.#server.dataDir = join(this.#server.folder, `data-${machine}`);
    this.#server.proxy.upstreamPort = this.#ports[machine]!;
    return this.#server;
  }
}
