/** Parts of a value that look random, and are public. */
const publicParts = [
  /-----BEGIN (CERTIFICATE|PUBLIC KEY)-----[\w\s+/=\\]+-----END \1-----/g,
  /\b(?:ssh-(?:rsa|ed25519)|ecdsa-sha2-nistp\d+) AAAA[\w+/=]+/g,
  /\b(?:sha256:[\da-f]{64}|(?:pk_live|pk_test|price|prod)_\w+|arn:aws[\w:/-]+|(?:subnet|sg|vpc|ami)-[\da-f]+|0x[\dA-Fa-f]{1,10})\b/g,
  // The sizes of a JVM, and the account in the name of an image.
  /-Xm[nsx]\d{1,6}[kmg]\b|\b\d{12}(?=\.dkr\.)/gi,
  // The host of a URL.
  /(?<=:\/\/)[a-z\d.-]+(?=$|[/,;\s]|:\d+(?:$|[/,;\s]))/g,
  // A mail address. A random key before the `@` is none.
  /(?<![^\s<,;:/])\p{L}[\p{Ll}._+-]{0,30}\d{0,4}@[\p{Ll}\d.-]+\.[a-z]{2,}/gu,
  /\$(?=\{)/g,
];

const secretShapes = [
  // A login without a scheme: `root:changeme@db`, `scott/tiger@db`.
  /^(?!mailto:)[\w.@-]{1,64}[:/][^\s/:@]{1,256}@(?!sha256:)/,
  // A phrase of several words.
  /^\p{Ll}+(?: \p{Ll}+){3,}$/u,
  // Groups of one length, as in the key of a licence.
  /^(?:[A-Za-z\d]{4}[ -]){3,}[A-Za-z\d]{4}$|^(?:[A-Z\d]{5,6}-){2,}[A-Z\d]{5,6}$/,
];

/** A password with special characters. Sentences, long lists, URLs, paths and patterns have such characters too. */
const withSpecialCharacter = /[\p{L}\d][!#$%&*?@^~+]|[!$&?@^~][\p{L}\d]/u;
const structured = /\s|^.{64}|:\/\/|^\*?:?\/|^\^.*\$$|^-?[\d.]+%$/;

/** Each letter with its usual followers. These are the 300 most frequent pairs in the words of this project's manual. */
const usualPairs = new Set(
  `a:bcdfgiklmnprstuvwxy b:aeilorsuy c:acehiklorstuy d:adegilmorsuvy e:abcdefgijlmnopqrstuvwxy f:aefilortu g:aeghilnorsu h:aeiortu i:abcdefglmnoprstvxz
  j:eosu k:einsu l:adefilopstuvy m:abeimopsu n:acdefghiklnoprstuvy o:abcdfgiklmnoprstuvwxy p:aehiloprstu q:u r:abcdefgiklmnoprstuvwy
  s:acefhiklmopstuwy t:acdehiloprstuwy u:abcdefgilmnoprst v:aceio w:aehinors x:aceipt y:emnopst z:e`
    .split(/\s+/)
    .flatMap((row) => Array.from(row.slice(2), (follower) => row[0] + follower)),
);

/** Longer words and numbers are rare in settings. 11 digits count the bytes of 90 GiB. */
const overlong = /[a-z]{16}|[A-Z]{16}|\d{12}/;
const hexadecimal = /^(?=.*\d)(?=.*[a-f])[\da-f]{8,}$/i;

/** Random characters have an {@link irregularityOf} near 0.7, and words one near 0.1. Short terms can have any: `HS256`, `utf8mb4`. */
const termLimit = { charactersMin: 8, irregularityMax: 0.34 };
const valueLimit = { charactersMin: 14, irregularityMax: 0.45 };

/** Many settings are such a value, which is too short for any of the tests. */
const shortTerm = /^[A-Za-z\d]{0,7}$/;

/** Whether a value consists only of words, numbers and punctuation, as settings do. A password that a person chose can be ordinary too. */
export function isOrdinaryValue(value: string): boolean {
  if (shortTerm.test(value)) return true;
  if (secretShapes.some((shape) => shape.test(value))) return false;
  const text = publicParts.reduce((rest, part) => rest.replaceAll(part, ''), value);
  if (overlong.test(text) || (text.length >= 4 && withSpecialCharacter.test(text) && !structured.test(value))) return false;
  const terms = text.match(/[A-Za-z\d]+/g) ?? [];
  return !isRandom(terms, valueLimit) && !terms.some((term) => hexadecimal.test(term) || isRandom([term], termLimit));
}

function isRandom(terms: readonly string[], { charactersMin, irregularityMax }: typeof termLimit): boolean {
  return terms.join('').length >= charactersMin && irregularityOf(terms) > irregularityMax;
}

/** For each character, the number of unusual pairs of letters and of changes to a new word or number, as in `Argon2Hasher`. */
function irregularityOf(terms: readonly string[]): number {
  let [count, characters] = [-terms.length, 0];
  for (const term of terms) {
    characters += term.length;
    for (const piece of term.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+/g)!) count += 1 + unusualPairsIn(piece.toLowerCase());
  }
  return count / characters;
}

function unusualPairsIn(piece: string): number {
  let count = 0;
  // A piece has only digits, or only letters.
  for (let at = piece < 'a' ? piece.length : 1; at < piece.length; at++)
    if (!usualPairs.has(piece.slice(at - 1, at + 1))) count++;
  return count;
}
