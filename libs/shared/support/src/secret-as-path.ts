/** CI systems keep keys and tokens in variables, so people pass the secret itself to a setting that expects its file. */

const contentForms = [
  // PEM, also as base64.
  /-----BEGIN |^LS0tLS1CRUdJTi/,
  // A line of a dotenv file, several lines, and a JSON object.
  /^[A-Z_][A-Z\d_]*=./,
  /^[^./].*[\r\n]+./,
  /^\s*\{\s*"/,
  // A connection.
  /envcli-connection\.\d+\.eyJ/,
  // A service token, a JSON Web Token, and 32 bytes as base64.
  /^\s*(?:envcli_[\dA-Za-z]{60}|eyJ[\w-]+\.eyJ[\w-]+\.[\w-]+|[\dA-Za-z+/]{43}=)\s*$/,
];

/** Whether a value is clearly the content of a file, and not its path. A password has no form, so it needs {@link shownPath}. */
export function isFileContent(value: string): boolean {
  return contentForms.some((form) => form.test(value));
}

/** The refusal of a value for which {@link isFileContent} is true. */
export function fileContentProblem(setting: string): string {
  return `${setting} must be a path, but looks like a secret or the content of a file. Write it to a file, and name that file`;
}

const pathCharacters = /^(?:[A-Za-z]:)?[\p{L}\p{M}\d_ ./\\@~+()'-]*$/u;
const pathStartOrEnd = /^(?:\.{0,2}|~|[A-Za-z]:)[/\\]|\.(?:pem|crt|cer|key|pub|token|txt|env|json|toml|ya?ml)$/;
/** One of 64 secrets in base64 starts with a slash. */
const randomBase64 = /^(?=.*[A-Z].*[A-Z].*[A-Z])[\dA-Za-z+/]{16,}$/;

/** The path of a credential that cannot be read, for a message. It is hidden unless it clearly is a path. */
export function shownPath(path: string): string {
  const isPath = pathCharacters.test(path) && pathStartOrEnd.test(path) && !randomBase64.test(path) && !isFileContent(path);
  return isPath ? path : '***';
}
