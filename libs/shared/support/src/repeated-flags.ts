/** Contains no value, because that can be a secret. */
function repeatedFlagWarning(name: string): string {
  return `--${name} is repeated, and only its last value counts. Give it once; if it takes a list, separate the values by commas.`;
}

/** Warns of each of these flags that has different values in the arguments, as `--name value` or `--name=value`. */
export function repeatedFlagWarnings(args: readonly string[], names: readonly string[]): readonly string[] {
  const valuesOf = (flag: string): readonly (string | undefined)[] =>
    args.flatMap((arg, at) => (arg === flag ? [args[at + 1]] : arg.startsWith(`${flag}=`) ? [arg.slice(flag.length + 1)] : []));
  return names.filter((name) => new Set(valuesOf(`--${name}`)).size > 1).map(repeatedFlagWarning);
}
