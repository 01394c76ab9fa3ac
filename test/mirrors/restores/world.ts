import { lostChangesIn } from '@env-cli/doctor';
import type { Operation } from '@env-cli/environments';
import { readClusterIdentity } from '@env-cli/keyspace';
import { decodeStatus, type Explanation, isKeptCause, readDeliveries, readMirrors, type Step } from '@env-cli/mirroring';
import { decodeUtf8, type KeptCause } from '@env-cli/support';

import { epochOfRestore } from '../../../apps/server/src/member/bootstrap/first-entry.ts';
import { Violation } from '../../../libs/consensus/simulation/src/checks.ts';
import { namespace } from '../../../libs/consensus/simulation/src/regions/commands.ts';
import { type Backup, World } from '../../../libs/consensus/simulation/src/regions/world.ts';
import { liveIn } from '../../../libs/consensus/simulation/src/regions/write-record.ts';
import { keyedHashOf, scanIntervalMs, startLeader } from '../sequences/leader.ts';
import { type Expected, Model, type Variable, type Variables } from './model.ts';
import { pull, setVariableOf } from './pull.ts';
import { environments } from './sequence.ts';
import { callMs, Target, type TargetKind, targetKinds, type TargetName, usualNameOf, valuesOf } from './target.ts';

/** More than a restore takes, so that the reports in a backup are older than its epoch. */
const restoreMs = 2_000;

/** One simulated cluster with real mirror workers and imports, and a model of what a restore must bring back. */
export class RestoreWorld extends World {
  readonly #model = new Model();
  readonly #targets = new Map<TargetName, Target>();
  #backup: { readonly state: Backup; readonly revision: number; readonly delivered: ReadonlySet<string> } | null = null;
  /** Null before the restore. */
  #expected: Map<string, Expected> | null = null;
  /** `TARGET ENVIRONMENT NAME` of the variables that a lost revision has removed from a target. */
  #removed = new Set<string>();
  readonly #notes: string[] = [];
  #killLeader = (): void => {};

  /** Rejects with a `Violation` if a rule breaks. */
  async play(lines: readonly string[]): Promise<void> {
    this.start('eu');
    this.#elect();
    for (const line of lines) {
      this.scheduler.trace?.(`> ${line}`);
      const [verb = '', ...words] = line.split(' ');
      await this.scheduler.run(Promise.resolve(this.#steps[verb]!(...words)));
    }
    if (this.#expected !== null) await this.scheduler.run(this.#finish(this.#expected));
  }

  readonly #steps: Readonly<Record<string, (...words: string[]) => unknown>> = {
    mirror: (name) => this.#createMirror(name as TargetName),
    set: (environment, name, value, mark) => this.#set(environment, name, { value, secret: mark === 'secret' }),
    flip: (environment, name) => {
      const variable = this.#variables().get(`${environment} ${name}`);
      if (variable !== undefined && this.#expected === null)
        this.#set(environment, name, { ...variable, secret: !variable.secret });
    },
    unset: (environment, name) => {
      if (this.#variables().has(`${environment} ${name}`)) this.#expected?.delete(`${environment} ${name}`);
      this.#write({ kind: 'unset', environment, variables: [name] });
    },
    delete: (environment) => this.#expected === null && this.#write({ kind: 'delete', environment }),
    pause: (mirror) => this.cluster('eu').commit({ kind: 'pause-mirror', mirror, paused: true }),
    resume: (mirror) => this.cluster('eu').commit({ kind: 'pause-mirror', mirror, paused: false }),
    down: (name) => Object.assign(this.#targets.get(name as TargetName) ?? {}, { isDown: true }),
    wait: (ms) => this.scheduler.sleep(Number(ms)),
    backup: () => this.#takeBackup(),
    restore: (...lost) => this.#restore(lost as TargetName[]),
    pull: (name, how) =>
      this.#expected && this.#targets.has(name as TargetName) && this.#pull(name as TargetName, how === 'lost'),
  };

  /** The invariants of regions need a federation. */
  protected override check(): void {}

  #createMirror(name: TargetName): void {
    const kind: TargetKind = targetKinds[name];
    this.#targets.set(name, new Target(kind, this.scheduler, (step, environment) => this.#checkStep(name, environment, step)));
    this.cluster('eu').commit({
      kind: 'create-mirror',
      definition: {
        name,
        prefix: '',
        labels: [],
        provider: name,
        targetKey: `${name}/all`,
        options: [],
        paused: false,
        layout: kind.isBlob ? 'blob' : 'per-variable',
        onLeave: 'delete',
        onDrift: 'overwrite',
        deleteShareMaxPercent: 100,
        ...(kind.variables && { variables: kind.variables }),
      },
    });
  }

  #set(environment: string, name: string, variable: Variable): void {
    const id = `${environment} ${name}`;
    // After the restore, an import may have brought the variable back under the name that its store has left of it.
    if (this.#expected?.has(`${environment} ${usualNameOf(name)}`) && usualNameOf(name) !== name) return;
    this.#expected?.set(id, variable);
    for (const target of this.#expected ? this.#targets.keys() : []) this.#removed.delete(`${target} ${id}`);
    this.#write(setVariableOf(environment, name, variable));
  }

  #write(operation: Operation): void {
    this.write('eu', [operation]);
    this.#model.note(this.cluster('eu').progress.revision, this.#variables());
  }

  #variables(): Variables {
    const variables = new Map<string, Variable>();
    for (const environment of environments)
      for (const cursor = liveIn(this.cluster('eu'), environment)?.variables(); cursor?.next();)
        variables.set(`${environment} ${cursor.name}`, { value: decodeUtf8(cursor.valueBytes), secret: cursor.secret });
    return variables;
  }

  /** `TARGET ENVIRONMENT NAME` of all readable values. */
  #readable(): Set<string> {
    const ids = [...this.#targets].flatMap(([target, { kind, objects }]) =>
      [...objects.values()].flatMap((object) =>
        valuesOf(kind, object).map(([name]) => `${target} ${object.environment} ${name}`),
      ),
    );
    return new Set(ids);
  }

  #takeBackup(): void {
    if (this.#expected !== null) return;
    const { first, progress } = this.cluster('eu');
    // The backup cannot know a delivery that has not ended.
    const settled = readMirrors(first.tables, null).filter(
      (each) => each.pendingCount + each.failedCount + each.phases.length === 0,
    );
    const delivered = [...this.#readable()].filter((id) =>
      settled.some(({ definition }) => id.startsWith(`${definition.name} `)),
    );
    this.#backup = { state: this.backup('eu'), revision: progress.revision, delivered: new Set(delivered) };
  }

  async #restore(lost: readonly TargetName[]): Promise<void> {
    if (this.#backup === null || this.#expected !== null) return;
    this.#killLeader();
    await this.scheduler.sleep(restoreMs);
    for (const name of lost) this.#targets.get(name)?.objects.clear();
    const readable = this.#readable();
    const showsRemovals = (name: string): boolean => {
      const { objects, kind } = this.#targets.get(name as TargetName)!;
      return [...objects.values()].some(({ content }) => content !== null || kind.keepsDeleted);
    };
    this.#removed = new Set([...this.#backup.delivered].filter((id) => !readable.has(id) && showsRemovals(id.split(' ')[0]!)));
    if (this.#removed.size > 0) this.scheduler.count('a removal is lost');
    this.#expected = this.#model.afterRestore(this.#backup.revision, this.#targets);
    const cluster = this.cluster('eu');
    this.restore(this.#backup.state, epochOfRestore(readClusterIdentity(cluster.first.tables)!.epoch, cluster.wallMs, 2 ** 20));
    this.#elect();
  }

  async #pull(name: TargetName, onlyLost: boolean): Promise<string[]> {
    const said: string[] = [];
    for (const [environment, { notes, unfitObjects, write }] of await pull(this.cluster('eu'), this.#targets, {
      name,
      onlyLost,
    })) {
      this.#notes.push(...notes, ...unfitObjects.map(({ reason }) => reason));
      said.push(...unfitObjects.map(({ reason }) => `${name} ${environment} ${reason}`));
      if (write === null) continue;
      this.scheduler.count(`import from ${name}`);
      if (readMirrors(this.cluster('eu').first.tables, null).some(({ pendingCount }) => pendingCount > 0))
        this.scheduler.count('import during deliveries');
    }
    return said;
  }

  /** Runs the printed command while deliveries are under way, and again after they have ended. */
  async #finish(expected: ReadonlyMap<string, Expected>): Promise<void> {
    const wasDown = [...this.#targets.values()].some(({ isDown }) => isDown);
    for (const target of this.#targets.values()) target.isDown = false;
    for (const name of this.#targets.keys()) await this.#pull(name, true);
    this.#checkVariables(expected, wasDown);
    const { revision } = this.cluster('eu').progress;
    const said: string[] = [];
    for (const name of this.#targets.keys()) await this.#steps['resume']!(name);
    for (const waitMs of [callMs, 3 * scanIntervalMs]) {
      await this.scheduler.sleep(waitMs);
      said.length = 0;
      for (const name of this.#targets.keys()) said.push(...(await this.#pull(name, true)), ...(await this.#pull(name, false)));
      this.#check(this.cluster('eu').progress.revision === revision, 'a second run changes nothing', '');
    }
    this.#checkStatus(said);
  }

  /** An import cannot know a mark that only a failing target shows. */
  #checkVariables(expected: ReadonlyMap<string, Expected>, wasDown: boolean): void {
    const variables = this.#variables();
    for (const id of variables.keys()) this.#check(expected.has(id), 'no other variable exists', id);
    for (const [id, { value, secret, wasRemoved }] of expected) {
      const [environment, name] = id.split(' ') as [string, string];
      if (
        wasRemoved &&
        !variables.has(id) &&
        this.#notes.some((note) => note.startsWith(`has ${name}, which was later removed`))
      ) {
        this.scheduler.count('a removed variable stays away');
        continue;
      }
      this.#check(variables.get(id)?.value === value, 'a variable has the newest surviving value', id);
      if (wasDown) continue;
      this.#check(variables.get(id)!.secret === (secret ?? true), 'a variable has its own mark', id);
      const isNamed = this.#notes.some((note) => new RegExp(`mark ${environment} [^\`]*${name} `).test(note));
      this.#check(secret !== null || isNamed, 'an added mark is named', id);
    }
  }

  /** Each kept object has a next step that helps. */
  #checkStatus(said: readonly string[]): void {
    const { tables } = this.cluster('eu').first;
    const variables = this.#variables();
    for (const { id, definition, pendingCount } of readMirrors(tables, namespace)) {
      this.#check(pendingCount === 0, 'all deliveries end', definition.name);
      const named = new Set<string>();
      for (const { environment, failed } of readDeliveries(tables, id, '', environments.length)) {
        if (failed === null) continue;
        const place = `${definition.name} ${environment}`;
        const status = decodeStatus(failed.detail);
        const rows = status.variables.map((each) => ({ name: each.variable, error: each.reason, kept: keptOf(each) }));
        const changes = lostChangesIn({ environment, kept: keptOf(status), variables: rows });
        const hasAdvice = said.some((line) => line.startsWith(place) && line.includes('cloud sync push'));
        this.#check(changes !== null && (!changes.isNewer || hasAdvice), 'no mirror waits for an import that cannot help', place);
        if (changes?.isNewer) this.scheduler.count('an outdated object is kept');
        for (const name of changes?.removed ?? []) named.add(`${place} ${name}`);
      }
      for (const removed of this.#removed) {
        const [target, ...place] = removed.split(' ');
        const variable = variables.get(place.join(' '));
        if (target !== definition.name || variable === undefined) continue;
        if (definition.variables === undefined || variable.secret === (definition.variables === 'secret'))
          this.#check(named.has(removed), 'the status names a lost removal', removed);
      }
    }
  }

  #checkStep(target: TargetName, environment: string, step: Step): void {
    this.scheduler.trace?.(`${target}: ${step.kind} ${step.key}`);
    for (const name of step.kind === 'write' ? step.variables : [])
      this.#check(
        !this.#removed.has(`${target} ${environment} ${name}`),
        'a removed value stays unreadable',
        `${target} ${step.key}`,
      );
  }

  #elect(): void {
    const cluster = this.cluster('eu');
    this.#killLeader = startLeader(cluster, this.scheduler, ({ name }) =>
      this.#targets.get(name as TargetName)!.open(keyedHashOf(cluster)),
    );
  }

  #check(holds: boolean, rule: string, subject: string): void {
    if (!holds) this.scheduler.fail(new Violation(rule, subject));
  }
}

function keptOf({ cause }: Explanation): KeptCause | undefined {
  return isKeptCause(cause) ? cause : undefined;
}
