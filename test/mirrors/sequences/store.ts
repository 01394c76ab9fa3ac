import type { ObservedKey, Stamp, Step } from '@env-cli/mirroring';
import { type CloudProvider, type ProviderContext, type ReadCalls, TargetError } from '@env-cli/outbox';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import type { Scheduler } from '../../../libs/consensus/simulation/src/regions/scheduler.ts';

/** The time that a call needs to reach the store. It also arrives if its caller has ended. */
const callMs = 40;
const listDelayMs = 5_000;

export interface StoreObject {
  value: string;
  stamp: Stamp | null;
  isDisabled?: boolean;
  /** Rises with each change, also of the stamp. */
  version: number;
  /** Null: the object is older than all mirrors. */
  readonly createdMs: number | null;
  /** The time from which late lists show the stamp. */
  listedMs: number;
  readonly manager?: NonNullable<ObservedKey['manager']>;
}

/** A store with one object `ENVIRONMENT:VARIABLE` for each variable. It has no protection of its own against a wrong step. */
export class Store {
  readonly objects = new Map<string, StoreObject>();
  listsLate = false;
  readonly #scheduler: Scheduler;
  readonly #wallMs: () => number;
  readonly #beforeStep: (step: Step) => void;

  constructor(scheduler: Scheduler, wallMs: () => number, beforeStep: (step: Step) => void) {
    this.#scheduler = scheduler;
    this.#wallMs = wallMs;
    this.#beforeStep = beforeStep;
  }

  /** Gives all stamps the form of 0.5.0. */
  dropOrigins(): void {
    for (const object of this.objects.values()) {
      if (object.stamp === null) continue;
      const { origin: _origin, ...stamp } = object.stamp;
      object.stamp = stamp;
    }
  }

  open({ owner, hash }: ProviderContext): CloudProvider {
    const { listsLate, objects } = this;
    const arrive = () => this.#scheduler.sleep(callMs);
    const list = async (calls: ReadCalls) => {
      await calls.read(arrive);
      return [...objects].flatMap(([key, { stamp, listedMs }]) =>
        stamp?.mirror === owner.mirror && (!listsLate || listedMs <= this.#wallMs())
          ? { key, environment: stamp.environment }
          : [],
      );
    };
    return {
      limits: { callMsMax: 2 * callMs, callsPerSecond: 1_000, callsBurst: 1_000, deliveriesMax: 4, perMember: false, listsLate },
      render: (environment, variables) =>
        variables.map(({ name, value }) => ({
          key: `${environment}:${name}`,
          variables: [name],
          content: { kind: 'value', bytes: value },
        })),
      read: async (environment, keys, calls) => {
        const listed = (await list(calls)).filter((entry) => entry.environment === environment).map(({ key }) => key);
        const found = [...objects].filter(([key]) => keys.includes(key) || listed.includes(key));
        return {
          keys: found.map(([key, { value, stamp, version, manager, isDisabled }]) => ({
            key,
            stamps: stamp === null ? [] : [stamp],
            landed: true,
            valueHash: isDisabled ? null : hash(encodeUtf8(value)),
            ...(isDisabled && { isDisabled }),
            version: String(version),
            ...(manager && { manager }),
          })),
        };
      },
      apply: async (steps, calls) => {
        for (const step of steps) await calls.write(() => arrive().then(() => this.#execute(step)));
        return steps.map(({ key }) => ({ key, failure: null, version: '' }));
      },
      wasCreated: async ({ key }, sinceMs) => (objects.get(key)?.createdMs ?? -Infinity) >= sinceMs,
      countOwned: async (calls) => (await list(calls)).length,
      async *ownedEnvironments(calls) {
        yield* new Set((await list(calls)).map(({ environment }) => environment));
      },
      close: () => Promise.resolve(),
    };
  }

  #execute(step: Step): void {
    const existing = this.objects.get(step.key);
    if (existing?.version.toString() !== step.found?.version) throw new TargetError('conflict', 'the object has changed');
    this.#beforeStep(step);
    if (step.kind === 'delete') return void this.objects.delete(step.key);
    const object = existing ?? { value: '', stamp: null, version: 0, createdMs: this.#wallMs(), listedMs: 0 };
    if (object.stamp === null) object.listedMs = this.#wallMs() + listDelayMs;
    if (step.kind === 'write') Object.assign(object, { value: decodeUtf8(step.bytes), isDisabled: false });
    object.stamp = step.kind === 'release' ? null : step.stamp;
    object.version++;
    this.objects.set(step.key, object);
  }
}
