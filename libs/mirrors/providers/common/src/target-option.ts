/** One option of a mirror target. Stored definitions, the flags of `env-cli mirror create` and the tables in the documentation derive from it. */
export interface TargetOption {
  /** The name in stored definitions. Null if the option is another part of the definition, as the layout is. */
  readonly key: string | null;
  /** The name in a target of the SDK. It also selects the field of the API: see `TargetProperty`. */
  readonly property: string;
  /** The flag of the command line, with the name of its argument. */
  readonly flag: string;
  /** The help of the flag. */
  readonly text: string;
  /** The value of a definition that does not name the option. Null: each definition names it. */
  readonly default: string | null;
  /** What the documentation says about the default, if the value alone does not say it. */
  readonly defaultText?: string;
  readonly isValid: (value: string) => boolean;
  /** The valid values, as a phrase after "must be". */
  readonly allowed: string;
  /** A switch has two: the stored values for off and for on. */
  readonly choices?: readonly string[];
  /** How the command line reads the argument. Defaults to a string, or to a switch if the flag has no argument. A `list` joins repeated flags with commas. */
  readonly argument?: 'integer' | 'duration' | 'path' | 'list';
  /** The shortest duration that a request can set. Stored definitions can have a shorter one. Defaults to 0. */
  readonly requestedMsMin?: number;
  /** The longest duration that a request can set. Defaults to 24 hours. */
  readonly requestedMsMax?: number;
  /** Whether `env-cli mirror update` can change it. Defaults to false. */
  readonly canUpdate?: true;
  /** Set if an update that does not name the option keeps its value. Other options return to their defaults. */
  readonly isKept?: true;
  /** Set if it names an account or an identity in it. Only callers with the right `mirror` then see its value. */
  readonly isConcealed?: true;
}

/** The rules of an option that has a few values. */
export function oneOf(...choices: readonly string[]): Pick<TargetOption, 'isValid' | 'allowed' | 'choices'> {
  return { isValid: (value) => choices.includes(value), allowed: `one of ${choices.join(', ')}`, choices };
}

/** The rules of an option that matches a pattern. */
export function matching(pattern: RegExp, allowed: string): Pick<TargetOption, 'isValid' | 'allowed'> {
  return { isValid: (value) => pattern.test(value), allowed };
}
