import { deepEqual } from 'node:assert/strict';
import { createHmac } from 'node:crypto';

import type { MirrorDefinition, Step } from '@env-cli/mirroring';

import { FakeCluster } from './fake-cluster.ts';
import { FakeHost } from './fake-host.ts';
import { defaultOutboxLimits } from '../outbox-limits.ts';
import type { AttemptEvent } from '../ports.ts';
import type { CloudProvider, OpenProvider, ReadCalls, WriteCalls } from '../provider.ts';
import { OutboxWorker } from '../outbox-worker.ts';

/** A target and another program that uses it. Each case gets an empty target. */
export interface TargetUnderTest {
  /** The parts of the mirror's definition that say where it writes. */
  readonly definition: Pick<MirrorDefinition, 'provider' | 'targetKey' | 'options' | 'layout'>;
  readonly open: OpenProvider;
  /** The variables at the target of those environments that have any. */
  contents(environments: readonly string[]): Promise<Readonly<Record<string, Readonly<Record<string, string>>>>>;
  /** Changes variables of an environment as another program would. Other variables and all stamps stay. */
  changeExternally(environment: string, variables: Readonly<Record<string, string>>): Promise<void>;
  /**
   * Deletes the keys of an environment as an operator would. Absent: a second instance of the provider deletes them. That is not
   * enough for a provider that records its own deletions.
   */
  deleteExternally?(environment: string): Promise<void>;
  /**
   * Whether the target never shows its values to the provider, and nothing can change them. The provider then trusts the hash in the stamp.
   * Defaults to false.
   */
  readonly hidesValues?: boolean;
  /** Whether each value is an object of its own. Nothing then proves who owns an earlier one that has lost its stamp. */
  readonly hasObjectPerValue?: boolean;
  /** Whether the keys are running workloads. Defaults to false. */
  readonly hasWorkloads?: boolean;
  /** Awaited before each call to a real store, because the test clock does not slow these calls down. */
  beforeCall?(): Promise<void>;
  readonly inUse?: AccountInUse;
  close(): Promise<void>;
}

/** What other programs have in a target and do to it. Only the rules that `inUseCases` selects call the optional methods. */
export interface AccountInUse {
  /**
   * Creates the objects of an environment as another program would: with a description, tags, and types other than those that a mirror
   * would choose. The cluster has these variables as plain ones.
   */
  seed(environment: string, variables: Readonly<Record<string, string>>): Promise<void>;
  /** The objects of an environment by key, as the client of the vendor reads them. */
  inspect(environment: string): Promise<Readonly<Record<string, InspectedObject>>>;
  /** Lets another system manage the existing objects of an environment. If the store knows systems that write values, it is one of them. */
  manage?(environment: string): Promise<{ readonly writesValue: boolean }>;
  /** Adds objects beside those of an environment that are locked, incomplete, binary or unusually named. */
  addOddObjects?(environment: string): Promise<void>;
  /** From now on, lists omit new objects. */
  delayLists?(): Promise<void>;
  /** Starts or ends a policy that denies writes. */
  denyWrites?(isDenied: boolean): Promise<void>;
}

export interface InspectedObject {
  /** All that a write must keep: type, key, description, the tags of others and so on. */
  readonly properties: unknown;
  /** Whether any tag or record of env-cli exists for the object. */
  readonly hasStamp: boolean;
  /** The version and the exact value. A store in which a stamp creates a version returns only the value. */
  readonly content: unknown;
}

/** A rule that every provider must follow. */
export interface ConformanceCase {
  readonly title: string;
  /** Rejects if the target does not follow the rule. */
  readonly run: (target: TargetUnderTest) => Promise<void>;
}

export const clusterId = 'c0ffee';

/** Time on the test clock in which a scan starts and ends, in milliseconds. */
export const scanMs = 1_500_000;

/** HMAC-SHA-256 with a test key. */
function hash(bytes: Uint8Array): string {
  return createHmac('sha256', 'the key of the conformance suite').update(bytes).digest('hex');
}

interface Leader {
  readonly worker: OutboxWorker;
  readonly kill: () => void;
}

/** A cluster in memory, its clock and the target. The clock stops during calls to the target. */
export class Harness {
  readonly host = new FakeHost();
  readonly cluster = new FakeCluster();
  readonly target: TargetUnderTest;
  readonly events: AttemptEvent[] = [];
  readonly alarms: string[] = [];
  readonly errors: string[] = [];
  /** Number of calls that changed the target or can have changed it. */
  writes = 0;
  /** Called before and after each of these calls, with its number. */
  onWrite: (number: number, when: 'before' | 'after') => void = () => {};
  /** Whether stamps lack their origin, like those of version 0.5.0. */
  omitsOrigins = false;
  readonly #calls = new Set<Promise<void>>();
  readonly #workers: OutboxWorker[] = [];
  #epoch = 1;

  constructor(target: TargetUnderTest) {
    this.target = target;
  }

  define(over: Partial<MirrorDefinition> = {}): void {
    this.cluster.define(1, { ...this.target.definition, ...over });
  }

  /** Simulates a restore, which increments the epoch. */
  restore(): void {
    this.#epoch++;
  }

  /** Starts the leader of a new term, and waits until its delay for the previous leader is over. */
  async startLeader(epoch = this.#epoch): Promise<Leader> {
    this.cluster.term++;
    const worker = new OutboxWorker({
      cluster: { clusterId, epoch },
      source: this.cluster,
      reports: this.cluster,
      imports: this.cluster,
      open: (definition, context) => this.#watched(this.target.open(definition, context)),
      hash,
      host: this.host,
      observer: {
        attempted: (event) => this.events.push(event),
        alarm: ({ reason }) => this.alarms.push(reason),
        transientError: ({ doing, error }) => this.errors.push(`${doing}: ${String(error)}`),
      },
      limits: defaultOutboxLimits,
    });
    this.#workers.push(worker);
    this.cluster.onChange(() => worker.changed());
    worker.leadership({ term: this.cluster.term });
    await this.advance(20_000);
    return { worker, kill: () => worker.leadership(null) };
  }

  /** Ends the current leader. */
  kill(): void {
    this.#workers.at(-1)?.leadership(null);
  }

  until(holds: () => boolean): Promise<void> {
    return this.host.until(holds, () => this.#working());
  }

  async settled(): Promise<void> {
    await this.until(() => this.cluster.dueOf(1).length === 0);
  }

  async advance(ms: number): Promise<void> {
    let over = false;
    this.host.after(ms, () => (over = true));
    await this.until(() => over);
  }

  /** Compares the given environments at the target with the committed state. */
  async mustEqual(environments: readonly string[]): Promise<void> {
    const wanted = Object.fromEntries(
      [...this.cluster.selected(1)]
        .filter(([name, variables]) => environments.includes(name) && Object.keys(variables).length > 0)
        .map(([name, variables]) => [name, { ...variables }]),
    );
    deepEqual(await this.target.contents(environments), wanted);
  }

  /** Deletes the keys of an environment without the knowledge of the leader. */
  async deleteExternally(environment: string): Promise<void> {
    if (this.target.deleteExternally !== undefined) return this.target.deleteExternally(environment);
    await this.#applyExternally(environment, 'delete');
  }

  /** Removes the stamps of an environment, as Terraform does with tags that it does not know. */
  removeStamps(environment: string): Promise<void> {
    return this.#applyExternally(environment, 'release');
  }

  async #applyExternally(environment: string, kind: 'delete' | 'release'): Promise<void> {
    const [mirror] = await this.cluster.mirrors();
    const owner = { clusterId, mirror: `${mirror!.namespace}/${mirror!.definition.name}` };
    const provider = this.target.open(mirror!.definition, { owner, hash });
    const call = <T>(made: (signal: AbortSignal) => Promise<T>) => this.#timeless(() => made(new AbortController().signal));
    const calls = { read: call, write: call };
    try {
      // A workload restarts after the deletion, and the provider reports that until it runs again.
      for (let isDone = false; !isDone;) {
        const { keys } = await provider.read(environment, [], calls);
        const results = await provider.apply(
          keys.map((found) => ({ kind, key: found.key, found })),
          calls,
        );
        const failures = results.flatMap(({ failure }) => failure ?? []);
        deepEqual(
          failures.filter((failure) => failure.class !== 'in-progress'),
          [],
        );
        isDone = failures.length === 0;
      }
    } finally {
      await provider.close();
    }
  }

  async close(): Promise<void> {
    const stopped = Promise.all(this.#workers.map((worker) => worker.stop(0)));
    await this.advance(0);
    await stopped;
  }

  #working(): Promise<unknown> | null {
    return this.#calls.size === 0 ? null : Promise.race(this.#calls);
  }

  #watched(provider: CloudProvider): CloudProvider {
    const reading = (calls: ReadCalls): ReadCalls => ({
      read: (call, meter) => calls.read((signal) => this.#timeless(() => call(signal)), meter),
    });
    const writing = (calls: WriteCalls): WriteCalls => ({
      ...reading(calls),
      write: (call, meter) => calls.write((signal) => this.#timeless(() => this.#counted(() => call(signal))), meter),
    });
    return {
      limits: provider.limits,
      render: (...args) => provider.render(...args),
      read: (environment, keys, calls, wanted) => provider.read(environment, keys, reading(calls), wanted),
      apply: (steps, calls) => provider.apply(this.omitsOrigins ? steps.map(withoutOrigin) : steps, writing(calls)),
      wasCreated: async (found, sinceMs, calls) => (await provider.wasCreated?.(found, sinceMs, reading(calls))) ?? false,
      countOwned: (calls) => provider.countOwned(reading(calls)),
      ownedEnvironments: (calls) => provider.ownedEnvironments(reading(calls)),
      ...(provider.imported === undefined
        ? {}
        : { imported: (key, found, variables, calls) => provider.imported!(key, found, variables, reading(calls)) }),
      ...(provider.objects === undefined ? {} : { objects: (request, calls) => provider.objects!(request, reading(calls)) }),
      close: () => provider.close(),
    };
  }

  async #counted<T>(call: () => Promise<T>): Promise<T> {
    const number = ++this.writes;
    this.onWrite(number, 'before');
    const result = await call();
    this.onWrite(number, 'after');
    return result;
  }

  #timeless<T>(call: () => Promise<T>): Promise<T> {
    const made = (this.target.beforeCall?.() ?? Promise.resolve()).then(call);
    const end = made.then(
      () => void this.#calls.delete(end),
      () => void this.#calls.delete(end),
    );
    this.#calls.add(end);
    return made;
  }
}

function withoutOrigin(step: Step): Step {
  if (step.kind === 'delete' || step.kind === 'release') return step;
  const { origin: _origin, ...stamp } = step.stamp;
  return { ...step, stamp };
}

export interface Rule extends ConformanceCase {
  /** Set if the rule applies only to targets that show their values, or only to those that hide them. */
  readonly values?: 'shown' | 'hidden';
}

export function rule(title: string, check: (harness: Harness) => Promise<void>): Rule {
  return {
    title,
    run: async (target) => {
      const harness = new Harness(target);
      try {
        await check(harness);
      } finally {
        await harness.close();
      }
    },
  };
}

/** A rule for targets that show their values. */
export function shownRule(title: string, check: (harness: Harness) => Promise<void>): Rule {
  return { ...rule(title, check), values: 'shown' };
}

/** A rule for targets that hide their values. */
export function hiddenRule(title: string, check: (harness: Harness) => Promise<void>): Rule {
  return { ...rule(title, check), values: 'hidden' };
}

/** Advances the clock until a promise settles. */
export async function finished<T>(harness: Harness, work: Promise<T>): Promise<T> {
  let over = false;
  const ended = () => void (over = true);
  work.then(ended, ended);
  // Between two calls of a provider, the clock would otherwise jump to the time limit of the work.
  const tick = (): void => {
    if (!over) harness.host.after(1, tick);
  };
  tick();
  await harness.until(() => over);
  return work;
}
