export const dotAdvice = 'Name the environment first, or write a dot for that of the folder';

/** The next step if an invalid name of an environment looks like a list, or like a variable. */
export function nameAdvice(name: string): readonly string[] {
  if (name.includes(',')) return ["Only 'env-cli run' combines several environments"];
  return /^[A-Z_][A-Z\d_]*(?:=|$)/.test(name) ? [dotAdvice] : [];
}
