/** What the name of a variable says about its value. */
export type NameKind =
  /** The value is a secret: `DB_PASSWORD`. */
  | 'secret'
  /** The value is often a secret, but too often not for a warning: `SENTRY_DSN`. */
  | 'doubtful'
  /** The value is public, even if it looks random: `CLIENT_ID`. */
  | 'identifier'
  | 'other';

/** Returns the value of another variable of the same file or environment. */
export type Siblings = (name: string) => string | undefined;

/** All patterns are matched against the words of a name, each between underscores: `_DB_PASSWORD_`. */
const words = (list: string): string => `(?:${list.trim().split(/\s+/).join('|')})`;
const anyWord = (list: string): RegExp => new RegExp(`_${words(list)}_`);
const lastWord = (list: string): RegExp => new RegExp(`_${words(list)}_$`);

/** A word can have a prefix without a separator, as in `PGPASSWORD` and `ENCRYPTIONKEY`. */
const secretWord = anyWord(`
  [A-Z]*(?:PASSWORD|PASSWD|PASSPHRASE|PASSCODE|SECRET|TOKEN|CREDENTIAL|PWD)S? [A-Z]*(?<!BY|COM|SUR|PROXY_|FIRST_|MULTI_?)PASS
  [A-Z]*(?<!MON|DON|TUR|HOC|JOC|WHIS|HOT|VAL)KEYS? CREDS? SALT PEPPER PSK PSWD? (?:ERLANG|RELEASE|NODE|CLUSTER)_?COOKIE
  PASSWORT KENNWORT MOT_DE_PASSE CONTRASENA SENHA WACHTWOORD`);

const doubtfulWord = anyWord('DSN PIN (?:DB|ROOT|BIND|ADMIN|USER)?PW MNEMONIC [A-Z]*PHRASE SEED_WORDS CVV HMAC BEARER');

/** These count only at the end of a name, because they also name whole subjects: `AUTH_GUARD`. */
const doubtfulEnd = lastWord(`
  [A-Z]*AUTH AUTHORIZATION AUTH_(?:STRING|INFO) PRIVATE SIGNING SIGNATURE SEED WEBHOOK LICEN[CS]E T?OTP JWT COOKIE PAT IV COMMUNITY ANSWER
  (?:ACCESS|ACTIVATION|ADMIN|AUTH|BACKUP|INVITE|INVITATION|LICEN[CS]E|OTP|PIN|RECOVERY|REGISTRATION|SECURITY|SIGNUP|UNLOCK)_?CODES?`);

/** Last words that only say which copy or encoding of a value this is. */
const variant = new RegExp(
  `(?:_${words('VALUE DATA BASE B HEX PLAIN OLD NEW PREVIOUS PROD PRODUCTION STAGING DEV TEST LIVE')}){1,3}_$`,
);

const publicKey = lastWord('(?:PUBLIC|PUB|PUBLISHABLE|SITE|AUTHORIZED)_?KEYS?');

/** Keys of data structures, and other uses of the words that mean no secret. */
const otherMeaning = new RegExp(
  `_${words(`
    (?:PUBLIC|PUB|PUBLISHABLE|SITE|AUTHORIZED|CACHE|SORT|PARTITION|PRIMARY|FOREIGN|ROUTING|TOPOLOGY|PROJECT|LABEL|TAG|OBJECT|IDEMPOTENCY)_?KEYS?
    (?:MAX|MIN|NUM)(?:_[A-Z]+)?_(?:TOKENS?|KEYS) PULL_SECRETS? EXISTING_(?:[A-Z]+_)?SECRET(?:_[A-Z]+)* KEY_(?:VAULT|STORE|RING|SPACE)
    (?:SESSION|AUTH|CSRF)_COOKIE`)}(?=_)`,
  'g',
);

/** Last words of names that describe a secret: `TOKEN_URL`, `KEY_FILE`. */
const description = lastWord(`
  (?:URL|URI|ENDPOINT|HOST|FILE|PATH|DIR|ID|NAME|ARN|REF|TYPE|ALGORITHM|HEADER|ISSUER|AUDIENCE|PROVIDER|SCOPE|METHOD|LOCATION|FIELD)S?
  PORT DOMAIN DIRECTORY FOLDER FILENAME USERNAME ALIAS ALGO? KIND FORMAT ENCODING SCHEME PREFIX SUFFIX PATTERN REGEX REGION POLICY MODE VERSION
  DRIVER STRATEGY CLASS TABLE COLUMN PARAM PARAMETER CLAIM ATTRIBUTE (?:DE)?SERIALIZER HASHERS? VALIDATORS? ENCODER
  TTL LIFETIME LIFESPAN TIMEOUT EXPIRY EXPIRES? EXPIRES_IN EXPIRATION VALIDITY AGE DURATION INTERVAL PERIOD TIME LEEWAY
  MS MILLIS SECS? SECONDS MINS? MINUTES HOURS DAYS LENGTH SIZE BITS BYTES COUNT LIMIT MAX ROUNDS ITERATIONS ATTEMPTS ENABLED REQUIRED`);

/** These describe only their parent. `DB_PASSWORD_SOURCE` can be the password of a source. */
const describingField = /^_(?:SOURCE|BACKEND|ENGINE|USER|EMAIL)_$/;

/** A parent with such a name contains secrets under any names: `ApiKeys__Mobile`. */
const container = lastWord(
  '(?<!EXTERNAL_)SECRETS? PASSWORDS? TOKENS? API_?KEYS? CREDENTIALS CREDS SECRET_(?:ENVS?|VARS|FILES) STRING_DATA',
);

/** Below these parents, `key` is the name of an entry, and any other field is a name or an option. */
const selector = lastWord('REF SELECTOR TOLERATIONS TAINTS EXPRESSIONS ITEMS LABELS TAGS SECRET_KEYS LOG_LEVEL LOGGING_LEVEL');

const identifier = lastWord(`
  [A-Z]+_IDS? (?:CLIENT|TENANT|APP)ID SHA COMMIT REVISION DIGEST THUMBPRINT FINGERPRINT CHECKSUM(?:_[A-Z]+)? ARN TAG VERSION RELEASE BUCKET HOST
  HOSTNAME DOMAIN AUDIENCE ISSUER ALGORITHM BYTES SIZE`);

/** These ids give access, or are half of a login. */
const privateId = anyWord('SESSION ROLE_ID (?:WEB)?HOOK');

export function kindOfName(name: string): NameKind {
  // A shell keeps its folder in these variables.
  if (/^(?:OLD)?PWD$/i.test(name)) return 'other';
  const all = wordsOf(name);
  // The password of Vault's AppRole has this name. Elsewhere, such an id only names a secret.
  if (/_(?:VAULT|(?:APP)?ROLE)_(?:[A-Z]+_)*SECRET_ID_$/.test(all) && !/_KEY_?VAULT_/.test(all)) return 'secret';
  // The levels of a nested name, without the positions in lists.
  const levels = name.split(/__|[.:]/).flatMap((level) => (/[a-z]/i.test(level) ? wordsOf(level) : []));
  const hasOwnName = levels.length < 2 || levels.at(-1)!.replace(variant, '_') !== '_';
  const own = meaningOf(levels.slice(hasOwnName ? -1 : -2).join(''));
  const parents = meaningOf(levels.slice(0, -1).join(''));
  const isSelected = selector.test(parents) && (own === '_KEY_' || !secretWord.test(own) || /_(?:KEYS|LEVEL)_$/.test(parents));
  if (!description.test(all) && !describingField.test(own) && !isSelected) {
    if (secretWord.test(own)) return /_PUBLI(?:C|SHABLE)_/.test(all) ? 'doubtful' : 'secret';
    if (doubtfulWord.test(own) || doubtfulEnd.test(meaningOf(all).replace(variant, '_')) || container.test(parents))
      return 'doubtful';
  }
  if (publicKey.test(all)) return 'identifier';
  return identifier.test(all) && !secretWord.test(meaningOf(all)) && !privateId.test(all) ? 'identifier' : 'other';
}

/** In a list of names and values, as Helm charts and ECS have them, returns the name that belongs to a field `value`. */
export function nameInList(name: string, siblings: Siblings): string | undefined {
  const [, item] = /^(.*[_.]|.*Parameter|)value$/i.exec(name) ?? [];
  if (item === undefined) return undefined;
  return ['name', 'Name', 'NAME', 'key', 'Key', 'KEY'].map((field) => siblings(item + field)).find(Boolean);
}

/** Whether this is the field `key` of an item in such a list. */
export function isKeyInList(name: string, siblings: Siblings): boolean {
  const [, item] = /^(.*\d(?:__|\.)(?:Parameter)?)key$/i.exec(name) ?? [];
  return item !== undefined && ['value', 'Value', 'VALUE'].some((field) => siblings(item + field) !== undefined);
}

const meaningOf = (text: string): string => text.replaceAll(/_+/g, '_').replaceAll(otherMeaning, '_OTHER');

function wordsOf(name: string): string {
  return `_${name.replaceAll(/(?<=[a-z])(?=[A-Z])|(?<=[A-Z]{2})(?=[A-Z][a-z]{2})/g, '_')}_`
    .toUpperCase()
    .replaceAll(/[^A-Z]+/g, '_');
}
