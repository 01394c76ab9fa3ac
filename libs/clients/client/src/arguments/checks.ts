import { EnvCliError, noDetails } from '../errors/error.ts';
import { checkOf, classOf, type Mismatch, type Signature } from './shape.ts';
import { functionSignatures, methodSignatures } from './shapes.ts';

/** Returns the error for the first wrong argument, or null. */
type ArgumentsCheck = (args: readonly unknown[]) => EnvCliError | null;

type Method = (this: unknown, ...args: readonly unknown[]) => unknown;

/** Throws INVALID_FIELD if an argument of a public function does not have its declared type. */
export function requireArguments(name: keyof typeof functionSignatures, args: readonly unknown[]): void {
  const error = argumentsCheck(name, functionSignatures[name])(args);
  if (error !== null) throw error;
}

/**
 * Makes all public methods check the types of their arguments, for callers without TypeScript. A method that returns a promise
 * rejects with INVALID_FIELD, and the others throw it. `owners` are the objects that contain the methods.
 */
export function checkMethods(owners: Readonly<Partial<Record<keyof typeof methodSignatures, object>>>): void {
  for (const [ownerName, signatures] of Object.entries(methodSignatures)) {
    const owner = owners[ownerName as keyof typeof owners] as Record<string, Method> | undefined;
    if (owner === undefined) continue;
    for (const [name, signature] of Object.entries<Signature>(signatures)) {
      const method = owner[name]!;
      let check: ArgumentsCheck | undefined;
      owner[name] = function (...args) {
        const error = (check ??= argumentsCheck(`${ownerName.toLowerCase()}.${name}`, signature))(args);
        if (error === null) return method.apply(this, args as unknown[]);
        if (signature.rejects) return Promise.reject(error);
        throw error;
      };
    }
  }
}

function argumentsCheck(call: string, { parameters }: Signature): ArgumentsCheck {
  const checks = Object.entries(parameters).map(([name, shape]) => ({
    name: name.replace(/^\.\.\.|\?$/, ''),
    isOptional: name.endsWith('?'),
    isRest: name.startsWith('...'),
    check: checkOf(shape),
  }));
  return (args) => {
    for (let place = 0; place < checks.length; place++) {
      const { name, isOptional, isRest, check } = checks[place]!;
      const given = isRest ? args.slice(place) : args[place];
      const found = given === undefined && isOptional ? null : check(given);
      if (found !== null) return errorOf(call, name, found);
    }
    return null;
  };
}

function errorOf(call: string, argument: string, { path, expected, limitedTypes, actual }: Mismatch): EnvCliError {
  const field = `${argument}${path}`;
  const alternatives = expected.length === 1 ? expected[0] : `${expected.slice(0, -1).join(', ')} or ${expected.at(-1)}`;
  // "not a string" would be misleading where some strings are allowed.
  const isOtherString = typeof actual === 'string' && limitedTypes.includes('string');
  const isOtherNumber = typeof actual === 'number' && limitedTypes.includes('number');
  const description = `must be ${alternatives}${isOtherString ? '' : `, not ${isOtherNumber ? actual : kindOf(actual)}`}`;
  return new EnvCliError({
    reason: 'INVALID_FIELD',
    message: `${call}: ${field} ${description}`,
    details: { ...noDetails, violations: [{ field, description }] },
    next: 'Correct the argument. Nothing was sent to the cluster.',
  });
}

/** Names the type of a value. The value itself can be a secret. */
function kindOf(value: unknown): string {
  if (value === undefined || value === null) return String(value);
  const name =
    typeof value === 'object' ? classOf(value).replace(/^(Object|Array)$/, (word) => word.toLowerCase()) : typeof value;
  if (name === 'Date' && Number.isNaN((value as Date).getTime())) return 'an invalid Date';
  return `${/^[aeio]/i.test(name) ? 'an' : 'a'} ${name}`;
}
