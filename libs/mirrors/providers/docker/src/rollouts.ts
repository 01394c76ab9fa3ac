import type { StampOwner } from '@env-cli/mirroring';
import { type ReadCalls, TargetError, type WriteCalls } from '@env-cli/outbox';
import {
  describeWorkloads,
  nextRolloutStep,
  rolloutInProgress,
  type RolloutPolicy,
  type Workload,
} from '@env-cli/provider-common';

import { formatMark, parseMark, phaseOf, targetOf, type UpdateMark, type UpdatePhase } from './service-update.ts';
import { endsByItself, type Service, type Services } from './services.ts';
import { isOriginal, type KeyObjects, labelPrefix, type StampedObject, type SwarmObject } from './swarm-object.ts';
import type { SwarmObjects } from './swarm-objects.ts';

/** Time between two checks of an update, in milliseconds. */
const checkIntervalMs = 2_000;
/** Time between two checks whether an update for another environment has ended, in milliseconds. */
const otherIntervalMs = 30_000;
/** The start of the label of a service with the last update for one environment. The names of the mirror and the environment follow. */
const markPrefix = `${labelPrefix}rollout/`;
/** The label of a service with the time of its last update by any mirror. */
const updatedLabel = `${labelPrefix}updated`;

/** The objects of one environment, by key. */
type Found = ReadonlyMap<string, KeyObjects>;

/** A service that uses objects of one environment. As a workload, it is in the state that decides about the next step. */
interface Reader extends Workload {
  readonly service: Service;
  readonly phase: UpdatePhase;
  /** The newest objects, by the IDs of the objects that it uses. */
  readonly newest: ReadonlyMap<string, StampedObject>;
  readonly target: string;
  /** What people see: the revision that it runs. */
  readonly shown: Workload;
}

interface Observed {
  readonly services: readonly Service[];
  readonly readers: readonly Reader[];
}

/** The environment as `nextRolloutStep` sees it. A service uses the newest objects or not, so their hashes do not matter. */
const wanted = { revision: 0, hash: 'newest' };
const older = { revision: 0, hash: 'older' };

/**
 * Gives services the new objects of an environment, one service at a time, and deletes old objects that no service uses. Everything that it knows
 * is in labels of the services, so that a new leader continues an update and starts no second one.
 */
export class Rollouts {
  readonly #objects: SwarmObjects;
  readonly #services: Services;
  readonly #owner: StampOwner;
  readonly #policy: RolloutPolicy | null;
  /** One delivery at a time decides, so that two environments do not update two services together. */
  #turn: Promise<unknown> = Promise.resolve();

  /** Without a policy, it only deletes old objects. */
  constructor(objects: SwarmObjects, services: Services, owner: StampOwner, policy: RolloutPolicy | null) {
    this.#objects = objects;
    this.#services = services;
    this.#owner = owner;
    this.#policy = policy;
  }

  /** Whether nothing is left to do for a key, and which revision each service runs. */
  async observe(
    environment: string,
    found: Found,
    calls: ReadCalls,
  ): Promise<{ readonly note: string; readonly isLanded: (key: string) => boolean }> {
    const withOld = [...found.values()].filter(({ own }) => own.length > 1).map(({ key }) => key);
    if (this.#policy === null && withOld.length === 0) return { note: '', isLanded: () => true };
    const observed = await this.#observe(environment, found, calls);
    // Without the permission to list services, the next write tries to delete the old objects.
    if (observed === null) return { note: '', isLanded: () => true };
    const { readers } = observed;
    const note = describe(readers);
    const isComplete =
      this.#policy === null ||
      (nextRolloutStep(wanted, readers, null).kind === 'complete' && readers.every(({ phase }) => phase === 'current'));
    if (!isComplete) return { note, isLanded: (key) => withOld.length > 0 && !withOld.includes(key) };
    const unused = new Set(unusedOf(found, this.#usedBy(observed.services)));
    return { note, isLanded: (key) => !found.get(key)!.own.some((object) => unused.has(object)) };
  }

  /**
   * Makes the next step. Returns which revision each service runs if all of them use the newest objects, and otherwise rejects with a
   * {@link TargetError}.
   */
  async advance(environment: string, found: Found, calls: WriteCalls): Promise<string> {
    const step = this.#turn.then(() => this.#advance(environment, found, calls));
    // The caller gets the failure. The next delivery only waits for the end.
    this.#turn = step.catch(() => {});
    return step;
  }

  /** Names the services that use an object. */
  async usersOf({ id }: SwarmObject, calls: ReadCalls): Promise<string> {
    const users = ((await this.#list(calls)) ?? []).filter(({ Spec }) => this.#services.usedBy(Spec).includes(id));
    return users.length === 0 ? 'a service' : users.map(nameOf).toSorted().join(' and ');
  }

  async #advance(environment: string, found: Found, calls: WriteCalls): Promise<string> {
    const hasOld = [...found.values()].some(({ own }) => own.length > 1);
    if (this.#policy === null && !hasOld) return '';
    const observed = await this.#observe(environment, found, calls);
    // The engine refuses to delete an object that a service uses. It would delete one that only a rollback needs.
    const used = observed === null ? new Set<string>() : this.#usedBy(observed.services);
    for (const object of unusedOf(found, used)) await this.#objects.delete(object, calls);
    if (this.#policy !== null) await this.#updateServices(environment, observed!, this.#policy, calls);
    return observed === null ? '' : describe(observed.readers);
  }

  /** Makes the next step of the update of all services. Rejects if it is not the last one. */
  async #updateServices(
    environment: string,
    { services, readers }: Observed,
    policy: RolloutPolicy,
    calls: WriteCalls,
  ): Promise<void> {
    const shown = readers.map((reader) => reader.shown);
    const label = this.#labelOf(environment);
    const ended = readers.filter(({ phase }) => phase === 'updated' || phase === 'restored');
    for (const { service, phase, target } of ended) {
      // The next change of the service clears the state that the engine reports. Without this change, a rollback would also need the old objects.
      const mark = phase === 'updated' ? null : formatMark({ state: 'failed', target, atMs: Date.now() });
      await this.#services.relabel(service, { [label]: mark }, calls);
    }
    if (ended.length > 0) throw rolloutInProgress(shown, 0);
    const step = nextRolloutStep(wanted, readers, null);
    switch (step.kind) {
      case 'complete':
      case 'record':
        return;
      case 'wait':
        throw rolloutInProgress(shown, checkIntervalMs);
      case 'restart': {
        if (services.some((service) => this.#isBusy(service, policy))) throw rolloutInProgress(shown, otherIntervalMs);
        const restMs = restMsOf(step.workload, policy);
        if (restMs > 0) throw rolloutInProgress(shown, restMs);
        await this.#update(step.workload, label, policy, calls);
        throw rolloutInProgress(shown, checkIntervalMs);
      }
      case 'failed':
        return this.#fail(step.workload, { label, shown, policy }, calls);
    }
  }

  async #update(
    { service, phase, newest, target }: Reader,
    label: string,
    policy: RolloutPolicy,
    calls: WriteCalls,
  ): Promise<void> {
    // Otherwise a rollback of the next update would restore objects with which the service did not become healthy.
    if (phase === 'superseded' && policy.onFailure === 'rollback') return this.#services.rollBack(service, calls);
    const atMs = Date.now();
    // A separate change, so that the mark survives a rollback by the engine.
    const labels = { [label]: formatMark({ state: 'started', target, atMs }), [updatedLabel]: new Date(atMs).toISOString() };
    await this.#services.replace(await this.#services.relabel(service, labels, calls), newest, calls);
  }

  async #fail(
    { service, phase, newest }: Reader,
    { label, shown, policy }: { readonly label: string; readonly shown: readonly Workload[]; readonly policy: RolloutPolicy },
    calls: WriteCalls,
  ): Promise<never> {
    if (phase === 'broken' && policy.onFailure === 'rollback') {
      await this.#services.rollBack(service, calls);
      throw rolloutInProgress(shown, checkIntervalMs);
    }
    const problem = `${nameOf(service)} did not become healthy with revision ${revisionOf(newest.values())}`;
    const states = `so no other service is updated (${describeWorkloads(shown)})`;
    if (phase === 'broken') throw new TargetError('refused', `${problem}, ${states}`);
    const next = `change the environment, or run docker service update --label-rm '${label}' ${service.Spec.Name} and env-cli mirror retry`;
    throw new TargetError('refused', `${problem} and was rolled back, ${states}. To try it again, ${next}`);
  }

  /** Null: the member has no permission to list services, and the mirror does not need it. */
  async #observe(environment: string, found: Found, calls: ReadCalls): Promise<Observed | null> {
    const services = await this.#list(calls);
    if (services === null) return null;
    const versions = new Map(
      [...found.values()].flatMap(({ own }) => own.map((object) => [object.id, { object, last: own.at(-1)! }])),
    );
    return { services, readers: services.flatMap((service) => this.#readerOf(service, environment, versions) ?? []) };
  }

  /** Null: the service uses no object of the environment. Services that end by themselves are left out, because an update would run them again. */
  #readerOf(
    service: Service,
    environment: string,
    versions: ReadonlyMap<string, { readonly object: StampedObject; readonly last: StampedObject }>,
  ): Reader | null {
    const { Spec, PreviousSpec } = service;
    const used = this.#services.usedBy(Spec).filter((id) => versions.has(id));
    if (used.length === 0 || endsByItself(Spec)) return null;
    const newest = new Map(used.map((id) => [id, versions.get(id)!.last]));
    const target = targetOf([...newest.values()].map(({ id }) => id));
    const before = PreviousSpec == null ? null : this.#services.usedBy(PreviousSpec).filter((id) => versions.has(id));
    const phase = phaseOf(
      {
        service,
        isOutdated: used.some((id) => newest.get(id)!.id !== id),
        isReplaced: before !== null && targetOf(before) !== targetOf(used),
        target,
        mark: this.#markOf(service, environment),
      },
      Date.now(),
      this.#policy?.timeoutMs ?? 0,
    );
    const { RunningTasks: running = 0, DesiredTasks: desired = 0 } = service.ServiceStatus ?? {};
    const isHealthy = running >= desired && /^(.*completed)?$/.test(service.UpdateStatus?.State ?? '');
    const shown: Workload = {
      name: nameOf(service),
      content: { revision: revisionOf(used.map((id) => versions.get(id)!.object)), hash: '' },
      state: isHealthy ? 'healthy' : 'progressing',
      isRestarting: false,
      progress: `${running} of ${desired} tasks run`,
    };
    // An unhealthy service says nothing about new objects, so it is not the first to get them.
    const decisive = phase === 'outdated' ? { content: older, state: shown.state } : decisions[phase];
    return { ...shown, ...decisive, service, phase, newest, target, shown };
  }

  #markOf({ Spec }: Service, environment: string): UpdateMark | null {
    return parseMark(Spec.Labels?.[this.#labelOf(environment)]);
  }

  #labelOf(environment: string): string {
    return `${markPrefix}${this.#owner.mirror}/${environment}`;
  }

  /** Whether a mirror updates a service now, for any environment. */
  #isBusy({ Spec, UpdateStatus }: Service, { timeoutMs }: RolloutPolicy): boolean {
    if (UpdateStatus?.State !== 'updating' && UpdateStatus?.State !== 'rollback_started') return false;
    const marks = Object.entries(Spec.Labels ?? {}).flatMap(([name, text]) =>
      name.startsWith(markPrefix) ? (parseMark(text) ?? []) : [],
    );
    return marks.some(({ state, atMs }) => state === 'started' && Date.now() - atMs <= timeoutMs);
  }

  /** The objects that services use, or would use after a rollback. */
  #usedBy(services: readonly Service[]): ReadonlySet<string> {
    return new Set(
      services
        .flatMap(({ Spec, PreviousSpec }) => [Spec, ...(PreviousSpec == null ? [] : [PreviousSpec])])
        .flatMap((spec) => this.#services.usedBy(spec)),
    );
  }

  async #list(calls: ReadCalls): Promise<readonly Service[] | null> {
    try {
      return await this.#services.list(calls);
    } catch (error) {
      if (this.#policy === null && error instanceof TargetError && error.class === 'refused') return null;
      throw error;
    }
  }
}

const current = { content: wanted, state: 'healthy' } as const;
const changing = { content: wanted, state: 'progressing', isRestarting: true } as const;
const failed = { content: wanted, state: 'failed', isRestarting: true } as const;

/** What a phase means for the next step. */
const decisions: Readonly<Record<Exclude<UpdatePhase, 'outdated'>, Partial<Workload>>> = {
  current,
  updated: current,
  superseded: { content: older, state: 'failed' },
  updating: changing,
  restoring: changing,
  broken: failed,
  restored: failed,
  refused: failed,
};

/** The old objects of an environment that the mirror created and that are not in `used`. */
function unusedOf(found: Found, used: ReadonlySet<string>): readonly StampedObject[] {
  return [...found.values()]
    .flatMap(({ own }) => own.slice(0, -1))
    .filter((object) => !used.has(object.id) && !isOriginal(object));
}

function describe(readers: readonly Reader[]): string {
  return describeWorkloads(readers.map(({ shown }) => shown));
}

function nameOf({ Spec }: Service): string {
  return `service/${Spec.Name}`;
}

function revisionOf(objects: Iterable<StampedObject>): number {
  return Math.max(...[...objects].map(({ stamp }) => stamp.revision));
}

/** Time until a healthy service can be updated again, in milliseconds. */
function restMsOf({ service, state }: Reader, { restartIntervalMs }: RolloutPolicy): number {
  const updatedMs = Date.parse(service.Spec.Labels?.[updatedLabel] ?? '') || 0;
  return state === 'healthy' ? updatedMs + restartIntervalMs - Date.now() : 0;
}
