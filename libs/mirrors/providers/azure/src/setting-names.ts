import type { FlatNames, ObjectNames } from '@env-cli/provider-common';

/** The environment of key-values without a label. No environment of a cluster can have this name. */
export const noLabel = '_';

/**
 * The names of key-values: the environment is the label, and a `:` separates it from the key, as in `payments/prod:DB_URL`. Names of environments
 * contain no `:`.
 */
export class SettingNames implements ObjectNames {
  readonly #keys: FlatNames;

  constructor(keys: FlatNames) {
    this.#keys = keys;
  }

  key(environment: string, variable: string): string {
    return SettingNames.nameOf(environment, this.#keys.key(environment, variable));
  }

  /** The SDK does not escape a label in a URL. */
  problem(environment: string): string | null {
    return /[:&+#%]/.test(environment) ? 'a mirror cannot use a label with one of :&+#%' : null;
  }

  /** The variable of a key; null if the key does not match the template. */
  variableOf(name: string): string | null {
    return this.#keys.variableOf(SettingNames.partsOf(name).key);
  }

  static nameOf(label: string, key: string): string {
    return `${label}:${key}`;
  }

  /** A key-value as the SDK identifies it. */
  static idOf(name: string): { readonly label?: string; readonly key: string } {
    const { label, key } = SettingNames.partsOf(name);
    return label === noLabel ? { key } : { label, key };
  }

  static partsOf(name: string): { readonly label: string; readonly key: string } {
    const end = name.indexOf(':');
    return { label: name.slice(0, end), key: name.slice(end + 1) };
  }
}
