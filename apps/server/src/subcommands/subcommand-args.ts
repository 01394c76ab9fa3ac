import { isCertificateName } from '@env-cli/access';

import { StartRefused } from '../base/options/exit-codes.ts';
import { refuseContentAsPath } from '../base/options/read.ts';
import type { LocalInvitation } from '../features/local-access/local-invitations.ts';
import type { RestoredAccess } from './restore/restore-member.ts';

export const restoreCommand = 'restore';
export const recoverCommand = 'recover';
export const repairCommand = 'repair';
export const accessCommand = 'access';
export const inviteCommand = 'invite';
export const keyCommand = 'key';

export const pathFlags: readonly string[] = ['--from', '--from-data-dir', '--to', '--key'];

/** Separates the backup file from the flags of the member. Throws {@link StartRefused}. */
export function readRestoreArgs(args: readonly string[]): {
  readonly from: string | null;
  readonly fromDataDir: string | null;
  readonly replaces: boolean;
  readonly access: RestoredAccess | null;
  readonly isDrill: boolean;
  readonly key: string | null;
  readonly rest: readonly string[];
} {
  const { values, rest } = takeFlags(
    args.filter((arg) => arg !== '--drill' && arg !== '--replace'),
    {
      '--from': 'the backup file that env-cli backup created',
      '--from-data-dir': 'the data directory of a stopped standalone member',
      '--key': 'the file with the saved key, or - for the standard input',
      '--access': 'keep',
      '--access-admin': 'the name in the client certificate of the only administrator',
    },
  );
  return {
    from: values['--from'] ?? null,
    fromDataDir: values['--from-data-dir'] ?? null,
    replaces: args.includes('--replace'),
    access: accessOf(values['--access'], values['--access-admin']),
    key: values['--key'] ?? null,
    isDrill: args.includes('--drill'),
    rest,
  };
}

function accessOf(kept: string | undefined, name: string | undefined): RestoredAccess | null {
  if (kept !== undefined && name !== undefined)
    throw new StartRefused('options', 'restore accepts either --access keep or --access-admin NAME, not both');
  if (kept !== undefined && kept !== 'keep')
    throw new StartRefused(
      'options',
      `flag --access must be keep, not "${kept}". For one administrator, use --access-admin NAME`,
    );
  if (name !== undefined && !isCertificateName(name))
    throw new StartRefused('options', `flag --access-admin must be the name in a client certificate, not "${name}"`);
  return kept === undefined ? (name === undefined ? null : { kind: 'admin', name }) : { kind: 'keep' };
}

/** Separates the data directory and the new backup file from the flags of the member. Throws {@link StartRefused}. */
export function readRecoverArgs(args: readonly string[]): {
  readonly dataDir: string | null;
  readonly to: string | null;
  readonly rest: readonly string[];
} {
  const { values, rest } = takeFlags(args, {
    '--from-data-dir': 'the data directory of a stopped member',
    '--to': 'the new backup file',
  });
  return { dataDir: values['--from-data-dir'] ?? null, to: values['--to'] ?? null, rest };
}

/** Separates the confirmation phrase from the flags of the member. Throws {@link StartRefused}. */
export function readRepairArgs(args: readonly string[]): { readonly force: string | null; readonly rest: readonly string[] } {
  const { values, rest } = takeFlags(args, { '--force': 'the phrase that confirms that you want to replace an intact state' });
  return { force: values['--force'] ?? null, rest };
}

/** Separates the words and the duration of emergency access from the flags of the member. Throws {@link StartRefused}. */
export function readAccessArgs(args: readonly string[]): {
  readonly words: readonly string[];
  readonly forText: string | null;
  readonly rest: readonly string[];
} {
  const { values, rest } = takeFlags(args, { '--for': 'the duration of the access, such as 1h' });
  const end = rest.findIndex((arg) => arg.startsWith('-'));
  const wordsEnd = end < 0 ? rest.length : end;
  return { words: rest.slice(0, wordsEnd), forText: values['--for'] ?? null, rest: rest.slice(wordsEnd) };
}

/** Separates the name and the options of an invitation from the flags of the member. `name` is empty if it is missing. */
export function readInviteArgs(args: readonly string[]): LocalInvitation & { readonly rest: readonly string[] } {
  const own = ['--admin', '--reset', '--claim', '--allow-certificate'];
  const [admin = false, reset = false, claim = false, allowCertificate = false] = own.map((flag) => args.includes(flag));
  const others = args.filter((arg) => !own.includes(arg));
  const name = others[0]?.startsWith('-') === false ? others.shift()! : '';
  return { name, admin, reset, claim, allowCertificate, rest: others };
}

/**
 * Separates flags with a value from all other arguments. `known` describes the value of each flag. If a flag is repeated, the
 * last value counts.
 */
function takeFlags<Flag extends string>(
  args: readonly string[],
  known: Readonly<Record<Flag, string>>,
): { readonly values: Partial<Record<Flag, string>>; readonly rest: readonly string[] } {
  const values: Partial<Record<Flag, string>> = {};
  const rest: string[] = [];
  for (let at = 0; at < args.length; at++) {
    const arg = args[at]!;
    const flag = (Object.keys(known) as Flag[]).find((name) => arg === name || arg.startsWith(`${name}=`));
    if (flag === undefined) {
      rest.push(arg);
      continue;
    }
    const value = arg === flag ? (args[++at] ?? '') : arg.slice(flag.length + 1);
    if (value === '') throw new StartRefused('options', `flag ${flag} needs a value: ${known[flag]}`);
    if (pathFlags.includes(flag)) refuseContentAsPath(`flag ${flag}`, value);
    values[flag] = value;
  }
  return { values, rest };
}
