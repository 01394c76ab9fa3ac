import type { DotenvVariable } from './dotenv.ts';
import { ValueBuilder } from './variable-limits.ts';

/** Reads `$$` as Compose does: outside of single quotes, it is one `$` that starts no reference. */
export function withSingleDollars(variable: DotenvVariable): DotenvVariable {
  const { value: written, dollars: positions } = variable;
  const dollars: number[] = [];
  const value = new ValueBuilder(variable.line);
  let copiedUpTo = 0;
  for (let index = 0; index < positions.length; index++) {
    const at = positions[index]!;
    if (positions[index + 1] === at + 1) {
      value.add(written.slice(copiedUpTo, at + 1));
      copiedUpTo = at + 2;
      index++;
    } else dollars.push(at - copiedUpTo + value.length);
  }
  return copiedUpTo === 0 ? variable : { ...variable, value: value.text + written.slice(copiedUpTo), dollars };
}

/** `isTemplate`: `$${` does not count, because it is the escape of templates. */
export function hasDoubledDollar({ value, dollars }: DotenvVariable, isTemplate: boolean): boolean {
  return dollars.some((at, index) => dollars[index + 1] === at + 1 && !(isTemplate && value[at + 2] === '{'));
}
