/**
 * The log or the state contains a format or a feature level of a later version.
 *
 * Do not catch this error to continue. A member that skips what other members apply has a different state, so it must stop until
 * it is upgraded.
 */
export class UnsupportedVersion extends Error {
  override readonly name = 'UnsupportedVersion';
  readonly what: 'entry' | 'command' | 'level' | 'limits';
  readonly found: number;
  /** The highest number that this version supports. */
  readonly known: number;

  constructor(what: UnsupportedVersion['what'], found: number, known: number) {
    super(
      `the log contains ${article[what]} with number ${found}, and this version supports only numbers up to ${known}: ` +
        'install the version of the other members, keep this data directory, and start the member again',
    );
    this.what = what;
    this.found = found;
    this.known = known;
  }
}

const article = {
  entry: 'an entry format',
  command: 'a command format',
  level: 'a command that needs a feature level',
  limits: 'limits',
} as const;
