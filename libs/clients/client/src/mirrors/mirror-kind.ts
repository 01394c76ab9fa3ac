import { type MirrorKind as WireKind, type MirrorKindOption as WireOption, MirrorOptionType as WireType } from '@env-cli/wire';

/** A kind of target, as a member describes it. */
export interface MirrorKind {
  /** The `kind` of a generic target, such as `github-actions` or `aws-ssm`. */
  readonly name: string;
  /** What a mirror writes, such as `write secrets to Azure Key Vault`. */
  readonly description: string;
  /** Such as `AWS`, or `Local` for files. */
  readonly vendor: string;
  /** The vendor's name of the service, such as `Key Vault`. */
  readonly service: string;
  /** The most important option is the first. */
  readonly options: readonly MirrorKindOption[];
  /** The options that can name the account, the vault or the project. The first one with a value counts. */
  readonly accountOptions: readonly string[];
  /** The option that names the region, or another part of the account. Empty if there is none. */
  readonly regionOption: string;
  /** Whether `clouds.adopt` can adopt a store of this kind. */
  readonly adoptable: boolean;
  /** What readers can notice when an adopted object gets its stamp, as a sentence. Can be empty. */
  readonly stampEffect: string;
  /** Sentences about when a change takes effect, and about the changes that a mirror cannot notice. */
  readonly notes: readonly string[];
}

/** An option of a kind of target. */
export interface MirrorKindOption {
  /** The key in the `options` of a generic target. */
  readonly name: string;
  /** A label for a form, such as `Role ARN`. */
  readonly label: string;
  readonly description: string;
  /** A `switch` is `true` or `false`, a `duration` is written like `90s` or `10m`, and a `mirror` is the name of another mirror. */
  readonly type: 'string' | 'choice' | 'switch' | 'integer' | 'duration' | 'mirror';
  /** The values of a choice. */
  readonly choices: readonly string[];
  /** What an empty option means: a value, or words such as `none`. Empty if the option is required. */
  readonly defaultText: string;
  /** Whether a form shows the option at once. */
  readonly main: boolean;
  /** Whether `update` can change the option. */
  readonly updatable: boolean;
  /** Whether responses omit the value for callers without the right `mirror`. */
  readonly concealed: boolean;
  /** The name of the option in the field `setting` of a refusal. */
  readonly setting: string;
}

const typeNames: Readonly<Record<number, MirrorKindOption['type']>> = {
  [WireType.CHOICE]: 'choice',
  [WireType.SWITCH]: 'switch',
  [WireType.INTEGER]: 'integer',
  [WireType.DURATION]: 'duration',
  [WireType.MIRROR]: 'mirror',
};

export function kindOf({ $typeName: _name, $unknown: _unknown, ...kind }: WireKind): MirrorKind {
  return { ...kind, options: kind.options.map(optionOf) };
}

function optionOf({ $typeName: _name, $unknown: _unknown, ...option }: WireOption): MirrorKindOption {
  return { ...option, type: typeNames[option.type] ?? 'string' };
}
