/** Checks names and values against the limits of Google Cloud before a call. The result explains the limit and a solution. */

/** Maximum size of a secret in bytes (quotas of Secret Manager). */
export const secretBytesMax = 65_536;
/** Maximum length of a name (CreateSecretRequest.secret_id in service.proto). */
const nameCharactersMax = 255;

/** The reason why a secret cannot have this name; null if it can. */
export function secretNameProblem(name: string): string | null {
  if (!/^[A-Za-z0-9_-]+$/.test(name)) return `${name} is not a valid secret name: it must consist of letters, digits, _ and -`;
  if (name.length <= nameCharactersMax) return null;
  const over = name.length - nameCharactersMax;
  return `its name is ${over} characters too long for Secret Manager: shorten the name of the environment or the prefix`;
}

/** The reason why a secret cannot have this value; null if it can. */
export function secretValueProblem(bytes: Uint8Array): string | null {
  if (bytes.length === 0) {
    return 'Secret Manager does not accept an empty value: let the mirror skip or replace empty values, or use the layout blob';
  }
  if (bytes.length <= secretBytesMax) return null;
  return `the value has ${bytes.length} bytes, and a secret can have at most ${secretBytesMax}: split it`;
}

/** Maximum size of a parameter in bytes. */
export const parameterBytesMax = 1_048_576;
/** Maximum length of the names of parameters and versions (Parameter Manager, "Add a parameter version"). */
const parameterNameCharactersMax = 63;

/** The reason why a parameter cannot have this name; null if it can. */
export function parameterNameProblem(name: string): string | null {
  if (!/^[A-Za-z0-9_][A-Za-z0-9_-]*$/.test(name)) {
    return `${name} is not a valid parameter name: it must consist of letters, digits, _ and -, and not start with -`;
  }
  if (name.length <= parameterNameCharactersMax) return null;
  const over = name.length - parameterNameCharactersMax;
  return `its name is ${over} characters too long for Parameter Manager: shorten the name of the environment or the prefix`;
}

/** The reason why a parameter cannot have this value; null if it can. */
export function parameterValueProblem(bytes: Uint8Array): string | null {
  if (bytes.length <= parameterBytesMax) return null;
  return `the value has ${bytes.length} bytes, and a parameter can have at most ${parameterBytesMax}: split the environment`;
}
