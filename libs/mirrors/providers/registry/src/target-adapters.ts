import type { DescField } from '@bufbuild/protobuf';
import { type CloudProvider, type ProviderContext, InvalidOption, TargetError } from '@env-cli/outbox';
import {
  hasWorkloads,
  InvalidTarget,
  type ProviderAdapter,
  type TargetDefinition,
  type TargetKind,
} from '@env-cli/provider-common';
import type { ListSettings } from '@env-cli/provider-lists';
import { type GenericTarget, MirrorTargetSchema, optionNameOf } from '@env-cli/wire';

import { knownOptionsOf, typedTargetOf } from './generic-target.ts';
import type { mirrorProviders } from './providers.ts';

type SettingsOf<Provider> =
  Provider extends TargetKind<infer Adapter>
    ? Adapter extends {
        readonly open: (definition: TargetDefinition, context: ProviderContext, settings: infer Settings) => CloudProvider;
      }
      ? Settings
      : never
    : never;
type Intersection<Union> = (Union extends unknown ? (each: Union) => void : never) extends (all: infer All) => void ? All : never;

/** The part of a member's configuration that the providers use. */
export type ProviderSettings = Intersection<SettingsOf<(typeof mirrorProviders)[keyof typeof mirrorProviders]>> & ListSettings;

/** A target as the API describes it: the name of a field of `MirrorTarget`, and its message. */
export interface RequestedTarget {
  readonly case: string;
  readonly value: unknown;
}

interface Entry {
  readonly kind: TargetKind;
  /** Its own field of `MirrorTarget`. Without one, its adapter takes and returns the options of a `GenericTarget`. */
  readonly field: DescField | undefined;
  readonly adapter: ProviderAdapter<unknown, object, ProviderSettings>;
}

/** The adapters of all kinds of targets. It finds the adapter for a requested target or a stored definition. */
export class TargetAdapters {
  readonly #entries: readonly Entry[];

  private constructor(entries: readonly Entry[]) {
    this.#entries = entries;
  }

  /** Loads the adapters. Each of them loads the SDK of its vendor only with the first call. */
  static async load(kinds: readonly TargetKind[]): Promise<TargetAdapters> {
    const entries = kinds.map(async (kind) => ({
      kind,
      field: MirrorTargetSchema.fields.find(({ name }) => name === kind.name.replaceAll('-', '_')),
      // The type of `mirrorProviders` ensures that each adapter accepts the message of its own field.
      adapter: (await kind.load()) as Entry['adapter'],
    }));
    return new TargetAdapters(await Promise.all(entries));
  }

  get kinds(): readonly TargetKind[] {
    return this.#entries.map(({ kind }) => kind);
  }

  /** Null if this version does not have the provider. */
  kindOf(definition: Pick<TargetDefinition, 'provider'>): TargetKind | null {
    return this.#entryOf(definition)?.kind ?? null;
  }

  /** Converts a generic target to the message of its kind, if that has one. Throws {@link InvalidTarget}. */
  typed<Target extends RequestedTarget>(target: Target): Target {
    const entry = this.#requestedEntryOf(target);
    const { kind, field } = entry;
    if (target.case !== 'generic' || field === undefined) return target;
    try {
      return {
        case: field.localName,
        value: typedTargetOf(kind, field.message!, (target.value as GenericTarget).options),
      } as Target;
    } catch (error) {
      throw invalidTargetOf(error, entry);
    }
  }

  /** Converts a requested target. Throws {@link InvalidTarget} with the field below `MirrorTarget`. */
  definitionOf(target: RequestedTarget, settings: ProviderSettings, isUpdate = false): TargetDefinition {
    const [entry, { value }] = [this.#requestedEntryOf(target), this.typed(target)];
    try {
      const given = entry.field ? value : knownOptionsOf(entry.kind, (value as GenericTarget).options);
      return entry.adapter.definitionOf(given, settings, isUpdate);
    } catch (error) {
      throw invalidTargetOf(error, entry);
    }
  }

  /**
   * Converts a stored definition for a response; null if this version does not have its provider. With `isConcealed`, the result names no
   * account.
   */
  targetOf(definition: TargetDefinition, isConcealed = false): { readonly case: string; readonly value: object } | null {
    const entry = this.#entryOf(definition);
    if (entry === null) return null;
    const { kind, field, adapter } = entry;
    const concealed = kind.options.flatMap(({ isConcealed: isAccount, property }) => (isConcealed && isAccount ? property : []));
    const value = without(field ? concealed : concealed.map(optionNameOf), adapter.targetOf(definition));
    return field ? { case: field.localName, value } : { case: 'generic', value: { kind: kind.name, options: value } };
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
    const kind = this.kindOf(definition);
    return kind !== null && hasWorkloads(kind);
  }

  /** How a mirror to a list of variables converts an environment. Null for other targets. */
  renderOf(definition: TargetDefinition): CloudProvider['render'] | null {
    return this.#entryOf(definition)?.adapter.render?.(definition) ?? null;
  }

  /** Opens the target of a mirror. Throws {@link TargetError} (`refused`). */
  open(definition: TargetDefinition, context: ProviderContext, settings: ProviderSettings): CloudProvider {
    const entry = this.#entryOf(definition);
    if (entry !== null) return entry.adapter.open(definition, context, settings);
    const problem = `this version does not have the provider ${definition.provider}: start the version that created the mirror`;
    throw new TargetError('refused', problem);
  }

  #entryOf({ provider }: Pick<TargetDefinition, 'provider'>): Entry | null {
    return this.#entries.find(({ kind }) => kind.name === provider) ?? null;
  }

  #requestedEntryOf(target: RequestedTarget): Entry {
    const entry =
      target.case === 'generic'
        ? this.#entryOf({ provider: (target.value as GenericTarget).kind })
        : this.#entries.find(({ field }) => field?.localName === target.case);
    if (entry) return entry;
    throw new InvalidTarget('generic.kind', `must be one of ${this.kinds.map(({ name }) => name).join(', ')}`);
  }
}

/** Also removes the fields from nested messages. */
function without(fields: readonly string[], target: object): object {
  const shown = Object.entries(target).filter(([field]) => !fields.includes(field));
  return Object.fromEntries(
    shown.map(([field, value]) => [field, typeof value === 'object' && value !== null ? without(fields, value) : value]),
  );
}

function invalidTargetOf(error: unknown, entry: Entry): unknown {
  const field = entry.field?.name ?? 'generic';
  if (error instanceof InvalidTarget)
    return new InvalidTarget(error.field === '' ? field : `${field}.${error.field}`, error.message, error.inForm);
  if (!(error instanceof TargetError)) return error;
  const inForm =
    error instanceof InvalidOption
      ? { setting: error.option, shortProblem: error.shortProblem }
      : { shortProblem: error.message };
  return new InvalidTarget(field, `is not a valid target: ${error.message}`, inForm);
}
