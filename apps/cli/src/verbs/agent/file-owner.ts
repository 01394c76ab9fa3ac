import { spawnSync } from 'node:child_process';

import { usageError } from '../../errors/cli-error.ts';

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

const lookupMsMax = 10_000;

/** Parses `USER:GROUP`, `USER` with its primary group, or `:GROUP`. Numbers need no account, because it can belong to another container. */
export function ownerOf(text: string): Owner {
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

/** `getent` also knows the accounts of LDAP and systemd. */
function entryOf(database: 'passwd' | 'group', name: string): readonly string[] {
  const { status, stdout } = spawnSync('getent', [database, name], { encoding: 'utf8', timeout: lookupMsMax });
  return status === 0 ? stdout.split(':') : [];
}
