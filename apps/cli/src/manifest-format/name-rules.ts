/** A rule of the cluster or of the CRD. It is checked here too, so that a plan and an offline `seal` find a wrong name. */
export interface NameRule {
  readonly pattern: RegExp;
  /** A phrase after "must be". */
  readonly allowed: string;
}

export const environmentRule: NameRule = {
  pattern: /^(?=.{1,256}$)[a-z0-9][a-z0-9._-]*(?:\/[a-z0-9][a-z0-9._-]*){0,7}$/,
  allowed: 'up to 8 segments of a-z, 0-9, ., _ and -, separated by /, for example payments/prod',
};

export const scopeRule: NameRule = {
  pattern: /^(?=.{1,256}$)[a-z0-9][a-z0-9._-]*(?:\/[a-z0-9][a-z0-9._-]*){0,7}\/?$/,
  allowed: "an environment, a prefix such as payments/, or '*' for all environments",
};

export const variableRule: NameRule = {
  pattern: /^[A-Za-z_][\w.-]{0,255}$/,
  allowed: 'up to 256 letters, digits, _, . and -, with a letter or _ at the start',
};

/** Also the rule for schemas. */
export const mirrorRule: NameRule = {
  pattern: /^[a-z0-9][a-z0-9._-]{0,63}$/,
  allowed: 'up to 64 characters of a-z, 0-9, ., _ and -, with a letter or digit at the start',
};

/** For sets and providers, which become parts of labels. */
export const labelPartRule: NameRule = {
  pattern: /^[a-z0-9](?:[a-z0-9._-]{0,54}[a-z0-9])?$/,
  allowed: 'up to 56 characters of a-z, 0-9, ., _ and -, with a letter or digit at both ends',
};
