/**
 * Seeded sequences for the rule that a member never silently serves, backs up or delivers a state that is older than one at its place
 * for backups. The model knows no revision, index or rank: only the changes in each state, and the order of the operator's decisions.
 */
/* oxlint-disable jest/no-standalone-expect -- Tests run these sequences. */
import { expect } from '@jest/globals';

import { Random } from '../../../support/random.ts';
import { proposedRestores } from '../server.ts';

export type PlaceFault = 'emptied' | 'unmounted' | 'unreachable';

/** Standalone members on numbered machines, with one place for backups. Machine 0 runs at first, and the place has one backup. */
export interface World {
  /** Those that its place can have. */
  readonly faults: readonly PlaceFault[];
  /** Resolves when the member has looked at the place, or with the refusal. */
  start(machine: number): Promise<string | null>;
  /** A kill can come in the middle of a backup. */
  stop(machine: number, how: 'graceful' | 'kill'): Promise<void>;
  /** A change whose name starts with `removal` raises no revision. */
  change(machine: number, name: string): Promise<void>;
  changesOf(machine: number): Promise<readonly string[]>;
  /** The member looks at the place, and stores its changes if it may. */
  backUp(machine: number): Promise<void>;
  alarmsOf(machine: number): Promise<readonly string[]>;
  /** Whether the mirrors may deliver. Null if the world cannot tell. */
  delivers(machine: number): boolean | null;
  overrule(machine: number): Promise<void>;
  clearLostAlarm(machine: number): Promise<void>;
  /** Runs a command line that a refusal has printed. */
  run(machine: number, line: string): Promise<void>;
  /** Returns the function that puts the copy back. */
  copyDisk(machine: number): () => void;
  loseDisk(machine: number): void;
  begin(fault: PlaceFault): Promise<void>;
  end(fault: PlaceFault): Promise<void>;
  /** The names of the backups that a list shows now. */
  backups(): Promise<readonly string[]>;
}

interface State {
  readonly changes: readonly string[];
  /** The number of the last restore or overruling. A later decision supersedes all earlier states. */
  readonly decision: number;
  /** The backups that this history has stored, or that the operator has given up. */
  readonly known: ReadonlySet<string>;
}

interface Machine {
  readonly id: number;
  /** Null: the disk is empty. */
  state: State | null;
  isRunning: boolean;
  /** Whether a backup of it can be gone. */
  mayMissBackups: boolean;
  readonly copies: { readonly state: State; readonly putBack: () => void }[];
}

/** How often each situation occurred. */
export type Coverage = Map<string, number>;

/** Rejects with the steps so far if the rule is broken, or if a refusal or an alarm has no cause. */
export async function runSequence(world: World, seed: number, steps: number, coverage: Coverage): Promise<void> {
  const sequence = new Sequence(world, seed, coverage);
  try {
    await sequence.run(steps);
  } catch (error) {
    (error as Error).message += `\n\nseed ${seed}:\n${sequence.trace.join('\n')}`;
    throw error;
  }
}

class Sequence {
  readonly trace: string[] = [];
  readonly #world: World;
  readonly #random: Random;
  readonly #coverage: Coverage;
  readonly #stored = new Map<string, State>();
  readonly #machines: Machine[] = [];
  #fault: PlaceFault | null = null;
  #hadLoss = false;
  #count = 0;

  constructor(world: World, seed: number, coverage: Coverage) {
    this.#world = world;
    this.#random = new Random(seed);
    this.#coverage = coverage;
  }

  async run(steps: number): Promise<void> {
    const first = this.#newMachine();
    [first.state, first.isRunning] = [{ changes: [], decision: 0, known: new Set() }, true];
    await this.#judge(first);
    for (let step = 0; step < steps; step++) await this.#step();
    await this.#repairPlace();
    for (const machine of this.#machines) await (machine.isRunning ? this.#backUp(machine) : this.#start(machine));
  }

  async #step(): Promise<void> {
    const machine = this.#random.pick([...this.#machines, this.#machines.at(-1)!, this.#machines.at(-1)!]);
    if (!machine.isRunning) return this.#start(machine);
    const change = (kind: string) => () => this.#change(machine, `${kind}${++this.#count}`);
    const actions = [
      change('value'),
      change('value'),
      change('removal'),
      () => this.#backUp(machine),
      () => this.#backUp(machine),
      () => this.#stopAndCopy(machine),
      () => this.#stopAndCopy(machine),
      () => this.#rollBack(machine),
      () => this.#rollBack(machine),
      () => this.#moveOrLose(machine),
      () => this.#disturbPlace(),
      () => this.#disturbPlace(),
    ];
    return this.#random.pick(actions)();
  }

  async #change(machine: Machine, name: string): Promise<void> {
    this.#note(machine, name.replace(/\d+/, ''));
    await this.#world.change(machine.id, name);
    machine.state = { ...machine.state!, changes: [...machine.state!.changes, name] };
  }

  async #backUp(machine: Machine): Promise<void> {
    this.#note(machine, 'backup');
    await this.#world.backUp(machine.id);
    await this.#judge(machine);
  }

  async #stop(machine: Machine, how: 'graceful' | 'kill'): Promise<void> {
    this.#note(machine, `stop: ${how}`);
    await this.#world.stop(machine.id, how);
    machine.isRunning = false;
    await this.#recordBackups(machine);
  }

  async #stopAndCopy(machine: Machine): Promise<void> {
    await this.#stop(machine, this.#random.pick(['graceful', 'kill']));
    this.#copy(machine);
  }

  #copy(machine: Machine): void {
    this.#note(machine, 'copy');
    machine.copies.push({ state: machine.state!, putBack: this.#world.copyDisk(machine.id) });
  }

  async #rollBack(machine: Machine): Promise<void> {
    if (machine.copies.length === 0) return this.#stopAndCopy(machine);
    const copy = this.#random.pick(machine.copies);
    await this.#stop(machine, this.#random.pick(['graceful', 'kill']));
    this.#note(machine, `rollback${this.#fault === null ? '' : ` while the place is ${this.#fault}`}`);
    copy.putBack();
    [machine.state, machine.mayMissBackups] = [copy.state, true];
    return this.#start(machine);
  }

  /** The old machine of a move can be running or stopped. */
  async #moveOrLose(machine: Machine): Promise<void> {
    await this.#repairPlace();
    // Without a backup, a new machine is a new cluster.
    if ((await this.#visible()).size === 0) return;
    const isMove = this.#machines.length < 3 && this.#random.fraction() < 0.6;
    if (!isMove || this.#random.fraction() < 0.6) await this.#stop(machine, 'kill');
    const next = isMove ? this.#newMachine() : machine;
    this.#note(next, isMove ? 'new machine' : 'lost disk');
    this.#world.loseDisk(next.id);
    next.state = null;
    await this.#start(next);
  }

  async #disturbPlace(): Promise<void> {
    if (this.#fault !== null) return this.#repairPlace();
    const fault = this.#random.pick(this.#world.faults);
    this.#note(null, `the place is ${fault}`);
    this.#hadLoss ||= fault !== 'unreachable';
    this.#fault = fault === 'emptied' ? null : fault;
    return this.#world.begin(fault);
  }

  async #repairPlace(): Promise<void> {
    if (this.#fault === null) return;
    this.#note(null, 'the place is back');
    await this.#world.end(this.#fault);
    this.#fault = null;
  }

  async #start(machine: Machine): Promise<void> {
    this.#note(machine, 'start');
    const refusal = await this.#world.start(machine.id);
    if (refusal !== null) return this.#follow(machine, refusal);
    machine.isRunning = true;
    expect(machine.state).not.toBeNull();
    expect((await this.#world.changesOf(machine.id)).toSorted()).toEqual(machine.state!.changes.toSorted());
    // A start with a visible place refuses before it serves a single call.
    expect(await this.#newerThan(machine.state!)).toEqual([]);
    return this.#judge(machine);
  }

  async #follow(machine: Machine, refusal: string): Promise<void> {
    const visible = await this.#visible();
    const { state } = machine;
    if (state !== null) expect([...visible.keys()].filter((name) => !state.known.has(name))).not.toEqual([]);
    const [restore, keep] = proposedRestores(refusal) as [string, string?];
    const named = /env-cli-\w{8}-\w+-r\d+\.backup/.exec(restore)![0];
    expect(await this.#newerThan({ ...visible.get(named)!, known: state?.known ?? new Set() })).toEqual([]);
    const choices = [
      'newest',
      'newest',
      'earlier',
      ...(keep ? ['older state'] : []),
      ...(/leave this one/.test(refusal) ? ['left'] : []),
    ];
    const choice = this.#random.pick(choices);
    this.#note(machine, `${state === null ? 'empty' : 'older'} disk refused: ${choice}`);
    if (choice === 'left') return undefined;
    const chosen = choice === 'earlier' ? this.#random.pick([...visible.keys()]) : named;
    await this.#world.run(machine.id, choice === 'older state' ? keep! : restore.replace(named, chosen));
    this.#decide(machine, (choice === 'older state' ? state! : visible.get(chosen)!).changes);
    machine.mayMissBackups = false;
    if (this.#random.fraction() < 0.2) this.#copy(machine);
    // Each backup is known now, so a further refusal fails.
    return this.#start(machine);
  }

  /** Checks a member that has just looked at the place, and reacts to its alarms as their messages say. */
  async #judge(machine: Machine): Promise<void> {
    const alarms = await this.#world.alarmsOf(machine.id);
    const isHeld = alarms.includes('backup-newer');
    if (alarms.includes('backups-lost')) {
      this.#note(machine, 'alarm: lost');
      // The retention of a later history deletes the backups of an earlier one.
      expect(this.#hadLoss || machine.mayMissBackups || this.#machines.length > 1).toBe(true);
      await this.#world.clearLostAlarm(machine.id);
    }
    if (!isHeld) expect(await this.#newerThan(machine.state!)).toEqual([]);
    await this.#recordBackups(machine);
    expect(this.#world.delivers(machine.id) ?? !isHeld).toBe(!isHeld);
    if (!isHeld) return;
    expect([...this.#stored.keys()].filter((name) => !machine.state!.known.has(name))).not.toEqual([]);
    if (this.#random.fraction() < 0.5) {
      this.#note(machine, 'alarm: newer, stopped');
      await this.#stop(machine, 'graceful');
      return;
    }
    this.#note(machine, 'alarm: newer, overruled');
    await this.#world.overrule(machine.id);
    this.#decide(machine, machine.state!.changes);
    await this.#judge(machine);
  }

  #decide(machine: Machine, changes: readonly string[]): void {
    machine.state = { changes, decision: ++this.#count, known: new Set(this.#stored.keys()) };
  }

  /** Gives the new backups the state of the member that has just acted. It must have stored none beside a newer one. */
  async #recordBackups(machine: Machine): Promise<void> {
    for (const name of await this.#world.backups()) {
      if (this.#stored.has(name)) continue;
      expect(await this.#newerThan(machine.state!)).toEqual([]);
      machine.state = { ...machine.state!, known: new Set([...machine.state!.known, name]) };
      this.#stored.set(name, machine.state);
    }
  }

  async #newerThan({ changes, decision, known }: State): Promise<string[]> {
    const isNewer = (other: State): boolean =>
      other.decision > decision || (other.decision === decision && other.changes.some((name) => !changes.includes(name)));
    return [...(await this.#visible())].flatMap(([name, other]) => (!known.has(name) && isNewer(other) ? name : []));
  }

  async #visible(): Promise<Map<string, State>> {
    const names = await this.#world.backups();
    return new Map([...this.#stored].filter(([name]) => names.includes(name)));
  }

  #newMachine(): Machine {
    this.#machines.push({ id: this.#machines.length, state: null, isRunning: false, mayMissBackups: false, copies: [] });
    return this.#machines.at(-1)!;
  }

  #note(machine: Machine | null, what: string): void {
    this.trace.push(machine === null ? what : `machine ${machine.id}: ${what}`);
    this.#coverage.set(what, (this.#coverage.get(what) ?? 0) + 1);
  }
}
