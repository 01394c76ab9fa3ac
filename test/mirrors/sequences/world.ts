import assert from 'node:assert/strict';

import type { CommandBody, Operation } from '@env-cli/environments';
import { removePlacement } from '@env-cli/federation';
import { type MirrorDefinition, readMirrors } from '@env-cli/mirroring';

import type { Applied } from '../../../libs/consensus/simulation/src/regions/cluster.ts';
import { setOf } from '../../../libs/consensus/simulation/src/regions/commands.ts';
import { recover, request } from '../../../libs/consensus/simulation/src/regions/operators.ts';
import { problemOf, unrestOf } from '../../../libs/consensus/simulation/src/regions/rest-checks.ts';
import { pay, Scenario } from '../../../libs/consensus/simulation/src/regions/scenario.ts';
import type { Backup } from '../../../libs/consensus/simulation/src/regions/world.ts';
import { scanIntervalMs, startLeader } from './leader.ts';
import { originalValue, regions, storeNames } from './sequence.ts';
import { StoreChecks, valuesIn } from './store-checks.ts';

/** After these steps, a mirror must still finish the work that it had before. */
const harmlessSteps = new Set([
  'set',
  'unset',
  'delete',
  'wait',
  'settle',
  'elect',
  'compact',
  'backup',
  'drop-origins',
  'lose-tags',
  'end',
]);

/** Two simulated regions with real mirror workers, and their stores. */
export class MirrorWorld extends Scenario {
  readonly #checks = new Map(storeNames.map((name) => [name, new StoreChecks(name, this)]));
  readonly #backups = new Map<string, Backup>();
  readonly #leaders = new Map<string, () => void>();

  /** Rejects with a `Violation` if a rule breaks. */
  async play(lines: readonly string[]): Promise<void> {
    await this.scheduler.run(this.#begin());
    for (const line of [...lines, 'settle']) {
      this.scheduler.trace?.(`> ${line}`);
      const [verb = '', ...words] = line.split(' ');
      if (!harmlessSteps.has(verb)) for (const checks of this.#checks.values()) checks.disturb();
      await this.scheduler.run(Promise.resolve(this.#steps[verb]!(...words)));
    }
  }

  readonly #steps: Readonly<Record<string, (...words: string[]) => unknown>> = {
    object: (store, environment, variable, manager?: string) =>
      this.#store(store).objects.set(`${environment}:${variable}`, {
        value: originalValue,
        stamp: null,
        version: 1,
        createdMs: null,
        listedMs: 0,
        ...(manager !== undefined && { manager: { name: manager, writesValue: manager === 'rotated' } }),
      }),
    'lists-late': (store) => (this.#store(store).listsLate = true),
    'drop-origins': (store) => this.#store(store).dropOrigins(),
    'lose-tags': (store) => this.#checks.get(store)!.loseTags(),
    disable: (store, environment, variable) => this.#checks.get(store)!.disable(environment, variable),

    set: (region, environment, variable, value) => this.#write(region, setOf(environment, variable, value)),
    unset: (region, environment, variable) => this.#write(region, { kind: 'unset', environment, variables: [variable] }),
    delete: (region, environment) => this.#write(region, { kind: 'delete', environment }),
    label: (region, environment, value) =>
      this.#write(region, { kind: 'label', environment, set: [{ key: 'mirror', value }], remove: [] }),

    create: (region, store, settings = '') =>
      this.cluster(region).commit({ kind: 'create-mirror', definition: definitionOf(store, settings) }),
    update: (region, store, settings = '') =>
      this.#change(region, store, (name) => ({ kind: 'update-mirror', definition: { ...definitionOf(store, settings), name } })),
    pause: (region, store) => this.#change(region, store, (mirror) => ({ kind: 'pause-mirror', mirror, paused: true })),
    resume: (region, store) => this.#change(region, store, (mirror) => ({ kind: 'pause-mirror', mirror, paused: false })),
    end: (region, store, how) => {
      this.#checks.get(store)!.noteEnd(region, how);
      this.#change(region, store, (mirror) => ({
        kind: 'delete-mirror',
        mirror,
        abandon: how === 'abandon',
        ...(how === 'release' && { release: true }),
      }));
    },

    compact: (region) => {
      this.compact(region);
      for (const checks of this.#checks.values()) checks.noteCompaction();
    },
    elect: (region) => this.#elect(region),
    backup: (region) => {
      this.#backups.set(region, this.backup(region));
      this.#checks.get(region)!.noteBackup();
    },
    restore: (region) => {
      this.restore(this.#backups.get(region)!);
      this.#checks.get(region)!.noteRestore();
      this.#elect(region);
    },
    move: (to) => this.#request('move', () => this.move(this.#home(to), to)),
    force: (to) => this.#request('force', () => this.force(to, true)),
    copies: (which) => this.#request('copies', () => this.place(this.#home('eu'), { copies: which === 'none' ? [] : regions })),
    unplace: () => this.#request('unplace', () => removePlacement(this.admin(this.#home('eu')), pay)),
    cut: () => this.links.isolate('eu'),
    wait: (ms) => this.scheduler.sleep(Number(ms)),
    settle: async () => {
      this.links.heal();
      await this.rest(() => recover(this));
      await this.scheduler.sleep(2 * scanIntervalMs);
      for (const checks of this.#checks.values()) checks.checkAtRest();
    },
  };

  /** A step can be refused, for example because its mirror already exists. */
  protected override check(applied: Applied): void {
    if (applied.result.kind !== 'refused') super.check(applied);
  }

  /** Omits the search for lost writes, which needs a different value in each write. */
  protected override checkRest(): string | null {
    return unrestOf(this.clusters, this.record, problemOf);
  }

  async #begin(): Promise<void> {
    await this.federate(regions);
    await this.place('eu');
    await this.rest();
    for (const region of regions) {
      this.#backups.set(region, this.backup(region));
      this.#elect(region);
    }
  }

  #store(name: string): StoreChecks['store'] {
    return (this.#checks.get(name) ?? assert.fail(`there is no store ${name}`)).store;
  }

  #elect(region: string): void {
    this.#leaders.get(region)?.();
    this.#leaders.set(
      region,
      startLeader(this.cluster(region), this.scheduler, ({ provider }, context) => this.#store(provider).open(context)),
    );
  }

  /** During a cut, both regions can regard themselves as the home. */
  #home(preferred: string): string {
    return [preferred, ...regions].find((region) => this.holding(region)?.kind === 'home') ?? preferred;
  }

  #write(called: string, operation: Operation): void {
    const { environment } = operation;
    const isPlaced = environment.startsWith(pay.prefix);
    const region = isPlaced ? this.#home(called) : called;
    const before = valuesIn(this.cluster(region), environment);
    this.write(region, [operation]);
    const after = valuesIn(this.cluster(region), environment);
    const reached = regions.filter((each) => each === region || (isPlaced && this.holding(each)?.kind === 'copy'));
    for (const [store, checks] of this.#checks)
      if (isPlaced || store === region) checks.noteWrite(reached, environment, before, after);
  }

  #change(region: string, store: string, commandFor: (mirror: string) => CommandBody): void {
    const mirror = readMirrors(this.cluster(region).first.tables, null).find(({ definition }) => definition.provider === store);
    if (mirror !== undefined) this.cluster(region).commit(commandFor(mirror.definition.name));
  }

  #request(what: string, run: () => Promise<unknown>): Promise<string> {
    return request(this, this.cluster('eu'), what, run);
  }
}

function definitionOf(store: string, settings: string): MirrorDefinition {
  const has = (word: string): boolean => settings.includes(word);
  const followsHome = store === 'both';
  return {
    name: has('renamed') && !followsHome ? 'renamed' : store,
    prefix: has('narrow') ? 'pay/a' : followsHome ? pay.prefix : '',
    labels: has('selector') ? [{ kind: 'not-in', key: 'mirror', values: ['off'] }] : [],
    provider: store,
    targetKey: `${store}/all`,
    options: [],
    layout: 'per-variable',
    onLeave: has('leave') ? 'leave' : 'delete',
    onDrift: has('report') ? 'report' : 'overwrite',
    // The delete brake would hide wrong deletions.
    deleteShareMaxPercent: 100,
    paused: false,
    ...(followsHome ? { regions: 'follow-home' } : has('copies') && { regions: 'copies' }),
  };
}
