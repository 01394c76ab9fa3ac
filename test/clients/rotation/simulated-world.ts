import assert from 'node:assert/strict';

import { nextStep } from '../../../apps/cli/src/programs/rotator/next-step.ts';
import { type Evidence, otherUser, type Plan, type Request, type Step } from '../../../apps/cli/src/programs/rotator/plan.ts';
import { type Ports, runRotation, type Stored, type Update } from '../../../apps/cli/src/programs/rotator/rotator.ts';
import type { Credential, Target } from '../../../apps/cli/src/programs/rotator/target.ts';
import { Random } from '../../support/random.ts';

export const plan: Plan = {
  environment: 'db',
  variables: { user: 'U', password: 'P' },
  users: ['a', 'b'],
  everyMs: 10,
  drainMs: 2,
  consumers: ['once'],
};

/** A planted bug replaces parts of one rotator. */
export type Bug = (ports: Ports) => { readonly ports?: Ports; readonly decide?: typeof nextStep };

/**
 * `watcher` is a subscribed instance, `once` is a named consumer, and only its connection shows `pool`. Nothing shows `batch`.
 * `plain` has read once, and connects now and then.
 */
type Program = 'watcher' | 'once' | 'pool' | 'batch' | 'plain';
type Content = Pick<Stored, 'state' | 'published' | 'prepared'>;

interface Cluster {
  content: Content;
  readonly programs: Map<Program, Credential>;
  isIncomplete: boolean;
  /** Whether a member remembers the read of `plain`. */
  knowsPlain: boolean;
  isLost: boolean;
}

interface Rotator {
  readonly cluster: Cluster;
  readonly request: Request;
  resume: () => void;
  pausedUntil: number;
  hasSession: boolean;
  /** Whether an operator has accepted that programs fail. */
  isForced: boolean;
  /** The time of the publication, as it has read it. */
  sinceMs: number;
}

class Fault extends Error {}

const ticks = 1_500;
const requests: readonly Request[] = [
  ...Array.from({ length: 30 }, () => ({ kind: 'schedule' }) as const),
  { kind: 'retire' },
  { kind: 'unretire' },
  { kind: 'start', isUrgent: true, isRepair: false },
  { kind: 'start', isUrgent: false, isRepair: true },
];

/** The real rotator on simulated clusters and a simulated target. It can be killed or paused before and after each call. */
export class World {
  publications = 0;
  readonly #random: Random;
  readonly #bug: Bug;
  /** Even seeds have a lock and connections, as PostgreSQL has. Odd ones check generations, as a command does. */
  readonly #hasLock: boolean;
  /** Half of the seeds have restores, forced moves and changes by hand. In the others, a rotation must never stop. */
  readonly #hasDisasters: boolean;
  readonly #passwords = new Map<string, string>();
  readonly #enabled = new Set<string>();
  readonly #committed = new Set<string>();
  readonly #installed = new Set<string>();
  readonly #rotators = new Set<Rotator>();
  readonly #history: Content[] = [{ state: null, published: null, prepared: null }];
  #cluster: Cluster = { content: this.#history[0]!, programs: new Map(), isIncomplete: false, knowsPlain: true, isLost: false };
  /** The earlier home after a forced move. Its rotator still runs. */
  #former: Cluster | null = null;
  #holder: Rotator | null = null;
  #generation = 0;
  #newest: string | undefined;
  #isPlainConnected = false;
  /** The credential of `batch`, once a repair has said that its login is drained. */
  #announced: Credential | undefined;
  /** The replica has the passwords up to this generation. */
  #replicated = 0;
  /** When a run that has stored its state last saw a connection of a credential. */
  readonly #seenMs = new Map<Credential, number>();
  #passwordCount = 0;
  #tick = 0;
  #nowMs = 0;
  #last: Step | null = null;
  #settle: { resolve(): void; reject(error: unknown): void } | null = null;

  constructor(seed: number, bug: Bug = () => ({})) {
    this.#random = new Random(seed);
    this.#bug = bug;
    this.#hasLock = seed % 2 === 0;
    this.#hasDisasters = seed % 4 >= 2;
  }

  /** Rejects with the broken invariant. */
  async run(): Promise<void> {
    for (; this.#tick < ticks; this.#tick++) {
      await this.#act();
      const { published } = this.#cluster.content;
      assert(this.#hasDisasters || published === null || this.#works(published), 'the published credential does not work');
    }
    this.#rotators.clear();
    this.#holder = null;
    this.#cluster.isIncomplete = false;
    this.#cluster.programs.delete('batch');
    this.#isPlainConnected = false;
    await this.#runAlone({ kind: 'schedule' });
    if (this.#last?.kind === 'stop') {
      assert(this.#hasDisasters, 'a rotation has stopped without a cause');
      await this.#runAlone({ kind: 'start', isUrgent: false, isRepair: true });
    }
    if (this.#cluster.content.state?.mode === 'held') await this.#runAlone({ kind: 'retire' });
    const before = this.publications;
    for (let round = 0; round < 6; round++) await this.#runAlone({ kind: 'schedule' });
    assert(this.publications > before && this.#works(this.#cluster.content.published!), 'the rotation makes no progress');
  }

  async #runAlone(request: Request): Promise<void> {
    this.#nowMs += plan.everyMs;
    for (const program of ['watcher', 'once', 'pool'] as const) this.#update(this.#cluster, program);
    const rotator = this.#start(this.#cluster, request);
    while (this.#rotators.has(rotator)) {
      this.#replicated = this.#generation;
      await this.#advance(rotator);
    }
  }

  async #act(): Promise<void> {
    const random = this.#random;
    const choice = random.span(0, 100);
    const cluster = this.#former !== null && random.fraction() < 0.5 ? this.#former : this.#cluster;
    const rotator = this.#rotators.size === 0 ? null : random.pick([...this.#rotators]);
    if (choice < 4) {
      if (this.#rotators.size < 3) this.#start(cluster, random.pick(requests));
    } else if (choice < 9) this.#update(cluster, random.pick(['watcher', 'once', 'pool'] as const));
    else if (choice < 12) this.#nowMs += random.pick([1, 1, plan.drainMs, plan.everyMs]);
    else if (choice < 13) cluster.isIncomplete = random.fraction() < 0.3;
    else if (choice < 13.3) this.#disaster();
    else if (choice > 99.5) this.#update(cluster, 'plain');
    else if (choice > 99)
      cluster.knowsPlain &&= cluster.content.state?.holders?.includes('plain') !== true || !this.#has(cluster, 'plain');
    else if (choice > 96) this.#isPlainConnected = this.#hasLock && random.fraction() < 0.3;
    else if (choice > 90) this.#replicated = this.#generation;
    else if (rotator === null) this.#start(cluster, random.pick(requests));
    else if (choice < 14) this.#end(rotator);
    else if (choice < 15) rotator.pausedUntil = this.#tick + random.span(0, 400);
    else if (rotator.pausedUntil <= this.#tick) await this.#advance(rotator);
    else if (choice < 25 && this.#holder === rotator) [this.#holder, rotator.hasSession] = [null, false];
  }

  #disaster(): void {
    if (!this.#hasDisasters) return;
    const old = this.#cluster;
    const kind = this.#random.pick(['restore', 'forced move', 'rollback', 'by hand', 'by hand']);
    if (kind === 'rollback') {
      for (const rotator of this.#rotators) this.#end(rotator);
      const { published } = this.#random.pick(this.#history.slice(-12));
      if (published === null) return;
      // Reads in between are no longer those of the password before the published one.
      old.programs.delete('plain');
      old.content = { ...old.content, published };
      return;
    }
    if (kind === 'by hand') {
      const { state } = old.content;
      if (state?.phase !== 'idle' || this.#rotators.size > 1 || this.#former !== null || this.#generation !== state.generation)
        return;
      for (const rotator of this.#rotators) this.#end(rotator);
      const user = otherUser(plan, state.user);
      this.#enabled.add(user);
      this.#passwords.set(user, 'by hand');
      old.programs.set('batch', { user, password: 'by hand' });
      return;
    }
    if (this.#former !== null) this.#former.isLost = true;
    for (const program of ['batch', 'plain'] as const) old.programs.delete(program);
    this.#history.length = Math.max(1, this.#history.length - Math.floor(this.#random.span(0, 14)));
    this.#cluster = { ...old, content: this.#history.at(-1)!, programs: new Map(old.programs) };
    old.isLost = kind === 'restore';
    this.#former = old.isLost ? null : old;
  }

  #update(cluster: Cluster, program: Program): void {
    const { published } = cluster.content;
    if (published !== null && (program !== 'pool' || this.#hasLock)) cluster.programs.set(program, { ...published });
    cluster.knowsPlain ||= program === 'plain';
  }

  #has({ content, programs }: Cluster, program: Program): boolean {
    return programs.get(program)?.password === content.published?.password;
  }

  #works({ user, password }: Credential): boolean {
    return this.#enabled.has(user) && this.#passwords.get(user) === password;
  }

  #start(cluster: Cluster, request: Request): Rotator {
    const rotator: Rotator = {
      cluster,
      request,
      resume: () => undefined,
      pausedUntil: 0,
      hasSession: true,
      isForced: false,
      sinceMs: 0,
    };
    const correct = this.#portsOf(rotator);
    const { ports = correct, decide = nextStep } = this.#bug(correct);
    const end = (error?: Error): void => {
      this.#end(rotator);
      if (error === undefined || error instanceof Fault || error.message.includes('did not end within')) this.#settle!.resolve();
      else this.#settle!.reject(error);
    };
    rotator.resume = () =>
      void runRotation(plan, request, ports, decide)
        .then(({ step }) => void (this.#last = step))
        .then(end, end);
    this.#rotators.add(rotator);
    return rotator;
  }

  #end(rotator: Rotator): void {
    this.#rotators.delete(rotator);
    if (this.#holder === rotator) this.#holder = null;
  }

  /** Runs a rotator until its next call or response. */
  #advance(rotator: Rotator): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#settle = { resolve, reject };
      rotator.resume();
    });
  }

  #portsOf(rotator: Rotator): Ports {
    const { cluster } = rotator;
    const pause = (): Promise<void> =>
      new Promise((resume) => {
        rotator.resume = resume;
        this.#settle!.resolve();
      });
    const call = async <T>(isReachable: () => boolean, effect: () => T): Promise<T> => {
      await pause();
      if (!isReachable()) throw new Fault();
      const result = effect();
      await pause();
      return result;
    };
    const inCluster = <T>(effect: () => T): Promise<T> => call(() => !cluster.isLost, effect);
    const atTarget = <T>(effect: () => T, generation = Infinity): Promise<T> =>
      call(() => (this.#hasLock ? rotator.hasSession : generation >= this.#generation), effect);
    let seen: Credential | undefined;
    const target: Target = {
      lock: async () => {
        while (this.#hasLock && this.#holder !== rotator) await atTarget(() => (this.#holder ??= rotator));
      },
      inspect: () =>
        atTarget(() => {
          seen = this.#isPlainConnected ? cluster.programs.get('plain') : undefined;
          const connections = new Map(
            [cluster.programs.get('pool'), seen].flatMap((each) => (each ? [[each.user, 1] as const] : [])),
          );
          const newest = this.#hasLock ? this.#newest : undefined;
          return { generation: this.#generation, enabled: [...this.#enabled], connections, newest };
        }),
      login: (credential) => atTarget(() => (this.#works(credential) ? null : 'rejected')),
      prove: (_credential, generation) =>
        atTarget(() => (this.#replicated < generation ? [{ isPassing: true, message: '' }] : [])),
      differences: async () => [],
      claim: async () => undefined,
      disconnect: (_user, generation) => atTarget(() => [], generation),
      install: ({ user, password }, generation) =>
        atTarget(() => {
          assert(this.#committed.has(password), 'the target got a password that is not committed');
          if (!this.#hasLock && generation === this.#generation) return;
          if (this.#passwords.get(user) !== password) this.#assertReplaceable(rotator, user);
          [this.#generation, this.#newest] = [generation, user];
          this.#passwords.set(user, password);
          this.#enabled.add(user);
          this.#installed.add(password);
        }, generation),
      change: (step, user, generation) =>
        atTarget(() => {
          if (step === 'enable') this.#enabled.add(user);
          if (step !== 'disable') return;
          this.#assertUnused(rotator, user);
          // Even `--retire` cannot know then who has the password of this user.
          assert(generation >= this.#generation, 'a state that is behind the target has disabled a login');
          this.#enabled.delete(user);
        }, generation),
      close: async () => undefined,
    };
    const read = (): Stored => {
      const { content } = cluster;
      const { state } = content;
      rotator.isForced = rotator.request.kind === 'retire' || state?.mode === 'urgent' || state?.isRepair === true;
      rotator.sinceMs = state?.sinceMs ?? 0;
      const write = (update: Update): Promise<boolean> =>
        inCluster(() => {
          if (cluster.content !== content) return false;
          if (seen !== undefined && state?.phase === 'draining' && rotator.request.kind === 'schedule')
            this.#seenMs.set(seen, this.#nowMs);
          return this.#write(cluster, update);
        });
      return { ...content, isUnverified: false, write, check: () => inCluster(() => cluster.content === content) };
    };
    return {
      target,
      read: () => inCluster(read),
      collectEvidence: () => inCluster(() => evidenceOf(cluster)),
      findSplitUses: async () => [],
      nowMs: () => this.#nowMs,
      newPassword: () => `password ${this.#passwordCount++}`,
      report: async () => undefined,
    };
  }

  #write(cluster: Cluster, { state, prepared, published }: Update): true {
    const before = cluster.content;
    if (state.isRepair) this.#announced = cluster.programs.get('batch');
    if (prepared !== undefined) this.#committed.add(prepared.password);
    if (published !== undefined) {
      assert(this.#installed.has(published.password), 'a password was published before its installation');
      assert(state.mode === 'urgent' || this.#replicated >= state.generation, 'the replica lacks the published password');
      this.publications++;
    }
    cluster.content = {
      state,
      published: published ?? before.published,
      prepared: published ? null : (prepared ?? before.prepared),
    };
    if (cluster === this.#cluster) this.#history.push(cluster.content);
    return true;
  }

  #assertReplaceable(rotator: Rotator, user: string): void {
    const isLast = this.#enabled.has(user) && !this.#enabled.has(otherUser(plan, user));
    const isInUse = [...rotator.cluster.programs.values()].some((each) => each.user === user && this.#works(each));
    // Between two homes, the other rotator can disable a user after this one has chosen.
    const mayEnd = rotator.cluster.content.state?.mode === 'urgent' || this.#former !== null;
    assert(mayEnd || !isLast || !isInUse, 'the only working login was replaced');
    this.#assertUnused(rotator, user);
  }

  #assertUnused({ cluster, isForced, sinceMs }: Rotator, user: string): void {
    const isHit = (credential: Credential | null): boolean => credential?.user === user && this.#works(credential);
    assert(!isHit(cluster.content.published), 'the published credential was changed');
    for (const [program, credential] of cluster.programs) {
      if (isForced || !isHit(credential)) continue;
      assert(program === 'plain' || credential === this.#announced, `the program ${program} lost its login`);
      assert(this.#nowMs >= sinceMs + plan.everyMs, 'a reader lost its login before the next rotation was due');
      assert(
        this.#nowMs >= (this.#seenMs.get(credential) ?? -Infinity) + plan.drainMs,
        'a login was retired within a drain of its use',
      );
    }
  }
}

function evidenceOf({ content, programs, isIncomplete, knowsPlain }: Cluster): Evidence {
  if (isIncomplete) return { waits: [{ kind: 'incomplete', message: '' }], received: [], holders: [], readers: [] };
  const isBehind = programs.has('watcher') && programs.get('watcher')!.password !== content.published?.password;
  const received = [...programs].filter(([, { password }]) => password === content.published?.password).map(([name]) => name);
  const plain = knowsPlain && programs.has('plain') ? ['plain'] : [];
  const [holders, readers] = received.includes('plain') ? [plain, []] : [[], plain];
  return { waits: isBehind ? [{ kind: 'instance', message: '' }] : [], received, holders, readers };
}
