import { isOrdinaryValue } from './ordinary-value.ts';
import { isKeyInList, kindOfName, nameInList, type NameKind, type Siblings } from './secret-name.ts';

/** These values are no secrets under any name. Laravel writes `null` for a missing password. */
const switchValue = /^(?:true|false|yes|no|on|off|null|\(null\)|none|nil|undefined|enabled|disabled)$/i;
const filePath = /^(?:[\w.~-]*\/[\w./-]+\.[a-z]\w{1,4}|\/run\/\S+|classpath:\S+)$/;

/** Empty values, small numbers, durations and references deserve no warning. */
const harmlessValue = /^(?:|\d{1,3}|\d+(?:ms|[smhd])|\$\{[^}]*\})$/i;

/** No program may send a value of these forms to a browser. */
const privateForms = [
  /-----BEGIN [A-Z0-9 ]{0,20}PRIVATE KEY/,
  // An address with a password.
  /:\/\/[^\s/:@]{0,256}:(?!\$\{)[^\s/@]{1,256}@/,
  /\bjdbc:oracle:\w{1,8}:\w{1,128}\/(?!\$\{)[^\s@]{1,256}@/,
  // Connection strings and parameters of addresses.
  /(?:^|[;,?& ])(?:password|pwd|accountkey|sharedaccesskey)=[^;&\s]/i,
  // Stripe, GitHub, GitLab, Slack, npm, PyPI, Vault, Doppler, Google, SendGrid, OpenAI and Anthropic, age, Supabase.
  /^(?:[sr]k_(?:live|test)_|whsec_|gh[pousr]_|github_pat_|glpat-|xox[abprs]-|npm_|pypi-|hvs\.|dp\.(?:st|pt)\.|GOCSPX-|SG\.|sk-|AGE-SECRET-KEY-|sb_secret_)[\w.-]{16}/,
  /^https:\/\/hooks\.slack\.com\/services\//,
  // A service token of env-cli, also in a connection.
  /\benvcli_[\dA-Za-z]{60}\b/,
  // A JSON Web Token of Supabase with `service_role`, in each of its three positions in base64.
  /^eyJ[\w-]+\.eyJ[\w-]*(?:c2VydmljZV9yb2xl|NlcnZpY2Vfcm9sZ|zZXJ2aWNlX3JvbG)/,
];

const credentialForms = [
  ...privateForms,
  // A signed address, a key of Google and a JSON Web Token. Firebase and Supabase give those to browsers.
  /(?:^|[;,?& ])sig=[^;&\s]/i,
  /^AIza[\w.-]{16}/,
  /^(?:Bearer )?eyJ[\w-]+\.eyJ[\w-]+\.[\w-]/,
];

/** Next.js, Vite, Create React App, Vue, Nuxt, Expo, Gatsby, Storybook, Angular, Plasmo, Redwood, and SvelteKit and Astro. */
const publicPrefix =
  /^(?:NEXT_PUBLIC|VITE|REACT_APP|VUE_APP|NUXT_PUBLIC|EXPO_PUBLIC|GATSBY|STORYBOOK|NG_APP|PLASMO_PUBLIC|REDWOOD_ENV|PUBLIC)_/;

/** A name and its value within a value: in options, parameters, JSON, YAML, and JSON with a list of names and values. */
const innerSettings = [
  /(?<![\w.-])([\w.-]{1,128})\\?["']?(?: ?= ?|: |(?<=["']):)(?=\\?["']?([^\s"'\\;,&{[]{1,256}))/g,
  /(?<!\S)--([\w-]{1,128}) (?=([^\s-]\S{0,255}))/g,
  /"(?:name|key)": ?"([^"]{1,128})",\s{0,64}"value": ?"([^"]{1,256})/gi,
];

/** Each of these forms contains it. `matchAll` is slow, and a member examines each new variable. */
const innerSeparator = /[= "']/;

/** A user with a password, under a name that says only the first: `DB_LOGIN=shop:otter`. Bundler names the host. */
const userName = /(?:login|users?|account|user.?info)$|^BUNDLE_\w+__[A-Z]+$/i;
const userWithPassword = /^(?!arn:|system:)[\w.@-]+:(?!\/\/|\d+$)\S+$|^(?:Basic|Bearer) \S+$/;

/** Only this start of a value is searched, in characters. */
const searchedCharactersMax = 4096;
/** The same for a value that is the name of an item in a list. */
const listedNameCharactersMax = 256;

const noSiblings: Siblings = () => undefined;

/** Whether build tools put a variable with this name into the code that browsers get. */
export function isPublicName(name: string): boolean {
  return publicPrefix.test(name);
}

/** Whether the value alone shows that it is a secret. Under a public name, keys that are made for browsers do not count. */
export function isCredential(name: string, value: string): boolean {
  const start = value.slice(0, searchedCharactersMax);
  return (isPublicName(name) ? privateForms : credentialForms).some((form) => form.test(start));
}

/** Whether the name or the form of a value is usual for a secret. It is a guess, so use it only for hints. */
export function looksLikeSecret(name: string, value: string, siblings: Siblings = noSiblings): boolean {
  if (isCredential(name, value)) return true;
  const start = value.slice(0, searchedCharactersMax);
  return !isPublicName(name) && kindAmong(name, siblings) === 'secret' && !harmlessValue.test(start) && !isNeverSecret(start);
}

/**
 * Whether a new variable without a declaration becomes a secret. It includes all that {@link looksLikeSecret} finds, and errs on the side of a secret: a value is plain only if
 * both its name and its form are ordinary. test/clients/import/detection.system.test.ts measures it.
 */
export function proposesSecret(name: string, value: string, siblings: Siblings = noSiblings): boolean {
  if (isCredential(name, value)) return true;
  if (isPublicName(name)) return false;
  if (value.length > searchedCharactersMax) return true;
  const kind = kindAmong(name, siblings);
  if (isSecretByName(kind, value) || (userName.test(name) && userWithPassword.test(value))) return true;
  const inner = innerSeparator.test(value) ? innerSettings.flatMap((form) => [...value.matchAll(form)]) : [];
  if (inner.some(([, key, text]) => text !== '$' && isSecretByName(kindOfName(key!), text!))) return true;
  return !(kind === 'identifier' && /^[\w.,:/+=-]*$/.test(value)) && !isOrdinaryValue(value);
}

const isNeverSecret = (value: string): boolean => switchValue.test(value) || filePath.test(value);

const isSecretByName = (kind: NameKind, value: string): boolean =>
  (kind === 'secret' || kind === 'doubtful') && !isNeverSecret(value);

/** Writes repeat few names, and each takes about twenty patterns. Names within values are not kept, because they can be secret. */
const knownKinds = new Map<string, NameKind>();
const knownKindsMax = 10_000;

function kindOfVariable(name: string): NameKind {
  if (knownKinds.size === knownKindsMax) knownKinds.clear();
  if (!knownKinds.has(name)) knownKinds.set(name, kindOfName(name));
  return knownKinds.get(name)!;
}

function kindAmong(name: string, siblings: Siblings): NameKind {
  if (isKeyInList(name, siblings)) return 'other';
  const [own, listed] = [kindOfVariable(name), nameInList(name, siblings)];
  if (listed === undefined || own === 'secret') return own;
  const kind = kindOfName(listed.slice(0, listedNameCharactersMax));
  return own === 'doubtful' && kind !== 'secret' ? own : kind;
}
