import type { MirrorDefinition } from '@env-cli/mirroring';
import type { CloudProvider, ProviderContext } from '@env-cli/outbox';

import type { StoreFacts } from './store-facts.ts';
import type { TargetOption } from './target-option.ts';
import { workloadOptions } from './workloads/workload-target.ts';

/** The parts of a mirror's definition that say where the mirror writes. */
export type TargetDefinition = Pick<MirrorDefinition, 'provider' | 'targetKey' | 'options' | 'layout'>;

/** One kind of mirror target: its name, its options, and the adapter that members load. The command line reads the options alone. */
export interface MirrorProvider<Adapter = unknown> {
  /** The name in definitions, metrics and the SDK, such as `aws-ssm`. */
  readonly name: string;
  /** The flag of `env-cli mirror create` that selects this provider. A flag with an argument sets the option of the same flag. */
  readonly flag: string;
  /** What the mirror writes, as the help of that flag. */
  readonly text: string;
  readonly options: readonly TargetOption[];
  /** Null: the target is no store, but the machines of the members, or workloads. */
  readonly store: StoreFacts | null;
  /** Names a target in lists. Its keys are the properties of the options. */
  readonly describe: (target: Readonly<Record<string, string | number | boolean | undefined>>) => string;
  readonly load: () => Promise<Adapter>;
}

/** Whether the target consists of running workloads. Exactly these providers have the options of workloads. */
export function hasWorkloads({ options }: Pick<MirrorProvider, 'options'>): boolean {
  return workloadOptions.every((option) => options.includes(option));
}

/**
 * The part of a provider that runs in a member. `Target` is the message of the API that describes a target, `Settings` is the part of the
 * member's configuration that the provider needs.
 */
export interface ProviderAdapter<Target, TargetInit, Settings> {
  /**
   * Converts a target of a request. Throws {@link InvalidTarget}, or `TargetError` if the options contradict each other.
   * `isUpdate`: the request changes an existing mirror, which keeps its place.
   */
  readonly definitionOf: (target: Target, settings: Settings, isUpdate?: boolean) => TargetDefinition;
  /** Converts a stored definition for a response. */
  readonly targetOf: (definition: TargetDefinition) => TargetInit;
  /** Rejects with {@link InvalidTarget} if this member already knows that no member can write to the target. */
  readonly check?: (definition: TargetDefinition, settings: Settings) => Promise<void>;
  /** Opens the target. Throws `TargetError` (`refused`) if the definition or the settings do not allow it. */
  readonly open: (definition: TargetDefinition, context: ProviderContext, settings: Settings) => CloudProvider;
}

/** A field of a requested target is not valid. */
export class InvalidTarget extends Error {
  override readonly name = 'InvalidTarget';
  /** The field below the target, such as `write_interval`; empty for the target as a whole. */
  readonly field: string;
  /** For a form: the key of the option, and the problem without the words about the target. */
  readonly inForm: { readonly setting?: string; readonly shortProblem?: string };

  constructor(field: string, problem: string, inForm: InvalidTarget['inForm'] = {}) {
    super(problem);
    this.field = field;
    this.inForm = inForm;
  }
}
