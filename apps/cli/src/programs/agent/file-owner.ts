import { spawnSync } from 'node:child_process';

import { usageError } from '../../errors/cli-error.ts';

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

const lookupMsMax = 10_000;

/** Parses `USER:GROUP`, `USER` with its primary group, or `:GROUP`. Numbers need no account, because it can belong to another container. */
export function ownerOf(text: string): Owner {
  if (process.platform === 'win32')
    throw usageError('--file-owner does not work on Windows. Set the permissions of the folder instead');
  const [, user, group] = /^(\w[^:]*)?(?::(\w[^:]*))?$/.exec(text) ?? [];
  const idOf = (found: string | undefined): number => {
    if (isNumber(found)) return Number(found);
    throw usageError(
      `invalid --file-owner '${text}'. Write UID:GID as numbers, or USER, USER:GROUP or :GROUP with names that this machine knows`,
    );
  };
  const account = user === undefined || (isNumber(user) && group !== undefined) ? [] : entryOf('passwd', user);
  const uid = user === undefined ? (process.geteuid?.() ?? 0) : idOf(account[2] ?? user);
  if (group === undefined) return { uid, gid: idOf(account[3]) };
  return { uid, gid: idOf(isNumber(group) ? group : entryOf('group', group)[2]) };
}

function isNumber(text = ''): boolean {
  return /^\d+$/.test(text) && Number(text) < 0xffff_ffff;
}

/** The fields of an entry, in the order of /etc/passwd or /etc/group. These programs also know the accounts of LDAP. */
function entryOf(database: 'passwd' | 'group', name: string): readonly (string | undefined)[] {
  if (process.platform !== 'darwin') return outputOf('getent', database, name).split(':');
  if (database === 'passwd') return outputOf('id', '-P', name).split(':');
  return [name, '', /^gid: (\d+)$/m.exec(outputOf('dscacheutil', '-q', 'group', '-a', 'name', name))?.[1]];
}

function outputOf(program: string, ...args: readonly string[]): string {
  const { status, stdout } = spawnSync(program, args, { encoding: 'utf8', timeout: lookupMsMax });
  return status === 0 ? stdout : '';
}
