import { type CloudProvider, type ProviderContext, InvalidOption, TargetError } from '@env-cli/outbox';
import {
  hasWorkloads,
  InvalidTarget,
  type MirrorProvider,
  type ProviderAdapter,
  type TargetDefinition,
} from '@env-cli/provider-common';

import type { mirrorProviders } from './providers.ts';

type SettingsOf<Provider> =
  Provider extends MirrorProvider<infer Adapter>
    ? Adapter extends {
        readonly open: (definition: TargetDefinition, context: ProviderContext, settings: infer Settings) => CloudProvider;
      }
      ? Settings
      : never
    : never;
type Intersection<Union> = (Union extends unknown ? (each: Union) => void : never) extends (all: infer All) => void ? All : never;

/** The part of a member's configuration that the providers use. */
export type ProviderSettings = Intersection<SettingsOf<(typeof mirrorProviders)[keyof typeof mirrorProviders]>>;

/** A target as the API describes it: the name of a field of `MirrorTarget`, and its message. */
export interface RequestedTarget {
  readonly case: string;
  readonly value: unknown;
}

interface Entry {
  readonly case: string;
  readonly name: string;
  readonly hasWorkloads: boolean;
  readonly adapter: ProviderAdapter<unknown, object, ProviderSettings>;
}

/** The adapters of all providers. It finds the adapter for a requested target or a stored definition. */
export class TargetAdapters {
  readonly #entries: readonly Entry[];

  private constructor(entries: readonly Entry[]) {
    this.#entries = entries;
  }

  /** Loads the adapters. Each of them loads the SDK of its vendor only with the first call. */
  static async load(providers: Readonly<Record<string, MirrorProvider>>): Promise<TargetAdapters> {
    const entries = Object.entries(providers).map(async ([field, provider]) => {
      // The type of `mirrorProviders` ensures that each adapter accepts the message of its own field.
      const adapter = (await provider.load()) as Entry['adapter'];
      return { case: field, name: provider.name, hasWorkloads: hasWorkloads(provider), adapter };
    });
    return new TargetAdapters(await Promise.all(entries));
  }

  /** The fields of `MirrorTarget`, as the API names them. */
  get fields(): readonly string[] {
    return this.#entries.map((entry) => fieldOf(entry.case));
  }

  /** Converts a requested target. Throws {@link InvalidTarget} with the field below `MirrorTarget`. */
  definitionOf(target: RequestedTarget, settings: ProviderSettings, isUpdate = false): TargetDefinition {
    const entry = this.#entries.find((each) => each.case === target.case);
    if (entry === undefined)
      throw new InvalidTarget(fieldOf(target.case), 'is a kind of target that this version does not support');
    try {
      return entry.adapter.definitionOf(target.value, settings, isUpdate);
    } catch (error) {
      throw invalidTargetOf(error, entry);
    }
  }

  /** Converts a stored definition for a response; null if this version does not have its provider. */
  targetOf(definition: TargetDefinition): { readonly case: string; readonly value: object } | null {
    const entry = this.#entryOf(definition);
    return entry === null ? null : { case: entry.case, value: entry.adapter.targetOf(definition) };
  }

  /** Rejects with {@link InvalidTarget} if this member already knows that no member can write to the target. */
  async check(definition: TargetDefinition, settings: ProviderSettings): Promise<void> {
    const entry = this.#entryOf(definition);
    try {
      await entry?.adapter.check?.(definition, settings);
    } catch (error) {
      throw invalidTargetOf(error, entry!);
    }
  }

  /** Whether the target consists of running workloads. Only a mirror can change them, because it also watches their restarts. */
  hasWorkloads(definition: Pick<TargetDefinition, 'provider'>): boolean {
    return this.#entryOf(definition)?.hasWorkloads ?? false;
  }

  /** Opens the target of a mirror. Throws {@link TargetError} (`refused`). */
  open(definition: TargetDefinition, context: ProviderContext, settings: ProviderSettings): CloudProvider {
    const entry = this.#entryOf(definition);
    if (entry !== null) return entry.adapter.open(definition, context, settings);
    const problem = `this version does not have the provider ${definition.provider}: start the version that created the mirror`;
    throw new TargetError('refused', problem);
  }

  #entryOf({ provider }: Pick<TargetDefinition, 'provider'>): Entry | null {
    return this.#entries.find(({ name }) => name === provider) ?? null;
  }
}

function invalidTargetOf(error: unknown, entry: Entry): unknown {
  const field = fieldOf(entry.case);
  if (error instanceof InvalidTarget)
    return new InvalidTarget(error.field === '' ? field : `${field}.${error.field}`, error.message, error.inForm);
  if (!(error instanceof TargetError)) return error;
  const inForm =
    error instanceof InvalidOption
      ? { setting: error.option, shortProblem: error.shortProblem }
      : { shortProblem: error.message };
  return new InvalidTarget(field, `is not a valid target: ${error.message}`, inForm);
}

/** The name of a field in the API: `awsSsm` is `aws_ssm`. */
function fieldOf(field: string): string {
  return field.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
