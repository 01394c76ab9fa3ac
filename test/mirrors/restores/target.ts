import type { MirrorDefinition, ObservedKey, Stamp, Step } from '@env-cli/mirroring';
import {
  type CloudProvider,
  contentHash,
  type ImportedVariable,
  type KeyedHash,
  type ReadCalls,
  type RenderedKey,
  type StoredObject,
  TargetError,
} from '@env-cli/outbox';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import type { Scheduler } from '../../../libs/consensus/simulation/src/regions/scheduler.ts';

/** The time that a call needs to reach the store. It also arrives if its caller has ended. */
export const callMs = 40;

/** The ways in which real stores differ for a restore. */
export interface TargetKind {
  /** One object has all variables of an environment. */
  readonly isBlob?: true;
  /** A deleted object keeps its stamp. */
  readonly keepsDeleted?: true;
  /** A write needs two calls: one for the stamp, and then one for the value. */
  readonly stampsFirst?: true;
  /** Secrets and plain values have different types. */
  readonly isTyped?: true;
  /** Names lose their spelling. With `tagged`, an object also has the name of its variable. */
  readonly folds?: 'tagged' | 'untagged';
  readonly variables?: MirrorDefinition['variables'];
}

export const targetKinds = {
  secrets: { keepsDeleted: true, stampsFirst: true },
  params: { isTyped: true, stampsFirst: true },
  plain: { isTyped: true, variables: 'plain' },
  secret: { keepsDeleted: true, variables: 'secret' },
  vault: { keepsDeleted: true, folds: 'tagged' },
  kebab: { folds: 'untagged' },
  files: { isBlob: true },
} as const satisfies Record<string, TargetKind>;

export type TargetName = keyof typeof targetKinds;

export interface TargetObject {
  readonly environment: string;
  /** Null: the object is deleted, or has only a stamp so far. */
  content: { readonly text: string; readonly type: string; readonly names: readonly string[]; readonly revision: number } | null;
  stamps: readonly Stamp[];
  version: number;
}

/** The name that a store with folded names reports without a tag. */
export function usualNameOf(name: string): string {
  return name.toUpperCase().replaceAll(/[.-]/g, '_');
}

/** The variables of an object under their real names, which only the model knows in every case. */
export function valuesOf({ isBlob }: TargetKind, { content }: TargetObject): [name: string, value: string][] {
  if (content === null) return [];
  return isBlob ? Object.entries(JSON.parse(content.text) as Record<string, string>) : [[content.names[0]!, content.text]];
}

/** A simulated store. It has no protection of its own against a wrong step. */
export class Target {
  readonly kind: TargetKind;
  readonly objects = new Map<string, TargetObject>();
  isDown = false;
  readonly #scheduler: Scheduler;
  readonly #onStep: (step: Step, environment: string) => void;

  constructor(kind: TargetKind, scheduler: Scheduler, onStep: (step: Step, environment: string) => void) {
    this.kind = kind;
    this.#scheduler = scheduler;
    this.#onStep = onStep;
  }

  open(hash: KeyedHash): CloudProvider {
    const { objects } = this;
    const live = async (calls: ReadCalls): Promise<TargetObject[]> => {
      await calls.read(() => this.arrive());
      return [...objects.values()].filter(({ content }) => content !== null);
    };
    return {
      limits: { callMsMax: 2 * callMs, callsPerSecond: 1_000, callsBurst: 1_000, deliveriesMax: 4, perMember: false },
      render: (environment, variables) => {
        if (!this.kind.isBlob)
          return variables.map(({ name, value, secret }) => this.#rendered(environment, [name], value, secret));
        const sorted = variables.toSorted((a, b) => (a.name < b.name ? -1 : 1));
        const text = JSON.stringify(Object.fromEntries(sorted.map(({ name, value }) => [name, decodeUtf8(value)])));
        return [
          this.#rendered(
            environment,
            sorted.map(({ name }) => name),
            encodeUtf8(text),
            true,
          ),
        ];
      },
      read: async (environment, keys, calls) => {
        await calls.read(() => this.arrive());
        const found = [...objects].filter(
          ([key, object]) => keys.includes(key) || (object.environment === environment && object.content),
        );
        return {
          keys: found.map(([key, { content, stamps, version }]): ObservedKey => {
            const valueHash = content && contentHash(hash, encodeUtf8(content.text), content.type);
            return { key, stamps, valueHash, landed: content !== null, version: String(version) };
          }),
        };
      },
      apply: async (steps, calls) => {
        for (const step of steps) {
          if (step.kind === 'write' && this.kind.stampsFirst && objects.get(step.key)?.content)
            await calls.write(() => this.arrive().then(() => this.#stampAhead(step)));
          await calls.write(() => this.arrive().then(() => this.#execute(step)));
        }
        return steps.map(({ key }) => ({ key, failure: null, version: '' }));
      },
      imported: async (key, found, variables, calls) => {
        await calls.read(() => this.arrive());
        const object = objects.get(key);
        if (String(object?.version) !== found.version) throw new TargetError('conflict', 'the object has changed');
        return this.#variablesOf(object!, () => variables[0]!);
      },
      countOwned: async (calls) => (await live(calls)).length,
      async *ownedEnvironments(calls) {
        yield* new Set((await live(calls)).map(({ environment }) => environment));
      },
      close: () => Promise.resolve(),
    };
  }

  /** As `CloudProvider.objects`. A stamp is read after its value, and can be newer. */
  async stored(environment: string): Promise<StoredObject[]> {
    await this.arrive();
    const found = [...this.objects].filter(([, object]) => object.environment === environment && object.content !== null);
    return found.map(([key, object]) => ({
      key,
      environment,
      changedMs: null,
      secret: object.content!.type !== 'plain',
      variables: this.#variablesOf(object, (name) => (this.kind.folds === 'untagged' ? usualNameOf(name) : name)),
      stamps: () => (this.kind.stampsFirst ? this.#scheduler.sleep(callMs) : Promise.resolve()).then(() => object.stamps),
    }));
  }

  async arrive(): Promise<void> {
    await this.#scheduler.sleep(callMs);
    if (this.isDown) throw new TargetError('unavailable', 'the store is down');
  }

  #rendered(environment: string, variables: string[], bytes: Uint8Array, secret: boolean): RenderedKey {
    const { isBlob, isTyped, folds } = this.kind;
    const name = isBlob ? '' : folds ? usualNameOf(variables[0]!).toLowerCase() : variables[0];
    const attributes = isTyped ? (secret ? 'encrypted' : 'plain') : '';
    return { key: `${environment}:${name}`, variables, content: { kind: 'value', bytes, attributes } };
  }

  #variablesOf(object: TargetObject, nameOf: (name: string) => string): ImportedVariable[] {
    return valuesOf(this.kind, object).map(([name, value]) => ({
      name: this.kind.isBlob ? name : nameOf(name),
      value: encodeUtf8(value),
    }));
  }

  #stampAhead(step: Step & { readonly kind: 'write' }): void {
    const before = step.found!.stamps.filter(({ valueHash }) => valueHash === step.found!.valueHash).slice(0, 1);
    this.#unchanged(step)!.stamps = [...before, step.stamp];
  }

  #execute(step: Step): void {
    const existing = this.#unchanged(step);
    const environment = step.key.split(':')[0]!;
    this.#onStep(step, environment);
    if (step.kind === 'release' || (step.kind === 'delete' && !this.kind.keepsDeleted)) return void this.objects.delete(step.key);
    const object = existing ?? { environment, content: null, stamps: [], version: 0 };
    if (step.kind === 'delete') object.content = null;
    else if (object.stamps.at(-1) !== step.stamp) object.stamps = [step.stamp];
    if (step.kind === 'write')
      object.content = {
        text: decodeUtf8(step.bytes),
        type: step.attributes,
        names: step.variables,
        revision: step.stamp.revision,
      };
    object.version++;
    this.objects.set(step.key, object);
  }

  #unchanged({ key, found }: Step): TargetObject | undefined {
    const existing = this.objects.get(key);
    if (existing?.version.toString() !== found?.version) throw new TargetError('conflict', 'the object has changed');
    return existing;
  }
}
