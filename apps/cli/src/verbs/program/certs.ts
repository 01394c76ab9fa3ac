import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

import { type Credential, issue, usualFormOf } from '@env-cli/certificates';
import { shellWord } from '@env-cli/support';

import { CertificateFolder } from '../../certificates/certificate-folder.ts';
import { userNameRule, isUserName } from '../../certificates/names.ts';
import { refusedError, usageError } from '../../errors/cli-error.ts';
import type { Invocation } from '../../invocation.ts';
import { type Io, printMessage } from '../../output/io.ts';
import { oneLine } from '../../output/text.ts';

interface CommonFlags {
  readonly days: number;
  /** Replace existing certificates, with the same CA. */
  readonly renew?: boolean;
}

export interface CertsFlags extends CommonFlags {
  readonly members?: string;
  readonly host?: readonly string[];
  readonly user?: string;
}

export interface MemberCertsFlags extends CommonFlags {
  readonly directory: string;
  readonly host?: readonly string[];
}

export interface UserCertsFlags extends CommonFlags {
  readonly directory: string;
  /** Start the certificates at their creation, for identities whose older certificates are blocked. */
  readonly startNow?: boolean;
}

/** The certificate that a member gets. */
interface MemberPlan {
  readonly memberId: number;
  readonly hosts: readonly string[];
  /** Hosts that only the replaced certificate contains. */
  readonly dropped: readonly string[];
}

const membersMax = 64;
const memberIdMax = 0xffff_ffff;
const membersDefault = [1, 2, 3];
const hostsDefault = ['localhost', '127.0.0.1', '::1'];
const userDefault = 'admin';

/** `env-cli certs create`. Creates a CA, and certificates for the members and one user. */
export async function create({ io }: Invocation, directory: string, flags: CertsFlags): Promise<void> {
  const folder = new CertificateFolder(directory);
  const known = folder.memberIds();
  const members = flags.members === undefined ? (known.length > 0 ? known : membersDefault) : parseMemberIds(flags.members);
  const user = flags.user ?? defaultUserOf(folder, flags);
  if (user !== null && !isUserName(user)) throw usageError(`invalid --user '${oneLine(user)}'. ${userNameRule}`);
  requireRenew(
    folder,
    [...members.map((id) => `member-${id}`), ...(user === null ? [] : [`user-${user}`])],
    flags,
    "To replace the certificates with the same CA, add --renew. To add a member or a user, run 'env-cli certs member' or 'env-cli certs user'. Or choose another directory",
  );
  const plans = members.map((id) => planOf(folder, id, flags.host ?? (folder.has(`member-${id}`) ? undefined : hostsDefault)));
  folder.createHiddenFromGit();
  const isNew = !folder.has('ca');
  const authority = isNew ? await folder.createAuthority() : folder.authority();
  await writeMembers(folder, authority, plans, flags.days);
  if (user !== null) folder.write(`user-${user}`, await issue(folder.authorityOfUsers(), { user }, flags.days));
  const holders = `members ${members.join(', ')}${user === null ? '' : ` and user ${user}`}`;
  await printMessage(io, `Created certificates for ${holders} in ${folder.path}. They are valid for ${flags.days} days.`);
  // In an existing cluster without rules, the option would switch access control on.
  const firstAdmin = isNew && user !== null ? ` --first-admin ${shellWord(user)}` : '';
  await printMessage(io, `  a member  --tls-ca ca.pem --tls-cert member-N.pem --tls-key member-N-key.pem${firstAdmin}`);
  if (user !== null) await printMessage(io, `  a client  --ca ca.pem --cert user-${user}.pem --key user-${user}-key.pem`);
  await printHosts(io, plans);
  if (user === null && flags.renew === true)
    await printMessage(io, "The certificates of users were not renewed. To renew one, run 'env-cli certs user NAME --renew'.");
  await printMessage(io, `Anyone with ca-key.pem can issue a certificate for any user. Do not copy it to the members.`);
}

/** `env-cli certs member`. Creates certificates for further members with the CA in the directory. */
export async function createMembers({ io }: Invocation, ids: readonly string[], flags: MemberCertsFlags): Promise<void> {
  const folder = new CertificateFolder(flags.directory);
  const invalid = ids.find((id) => !/^\d+$/.test(id) || !isMemberId(Number(id)));
  if (invalid !== undefined) throw usageError(`invalid member id '${oneLine(invalid)}'. Write a number from 1 to ${memberIdMax}`);
  const members = [...new Set(ids.map(Number))];
  const authority = folder.authority();
  requireRenew(
    folder,
    members.map((id) => `member-${id}`),
    flags,
    'To replace it, add --renew',
  );
  const plans = members.map((id) => planOf(folder, id, flags.host));
  await writeMembers(folder, authority, plans, flags.days);
  for (const id of members) {
    const files = `--tls-cert ${shellWord(folder.fileOf(`member-${id}`))} --tls-key ${shellWord(folder.fileOf(`member-${id}-key`))}`;
    await printMessage(io, `Created the certificate of member ${id} for ${flags.days} days: ${files}`);
  }
  await printHosts(io, plans);
}

/** `env-cli certs user`. Creates certificates for further users with the CA in the directory. */
export async function createUsers({ io }: Invocation, users: readonly string[], flags: UserCertsFlags): Promise<void> {
  const folder = new CertificateFolder(flags.directory);
  const invalid = users.find((user) => !isUserName(user));
  if (invalid !== undefined) throw usageError(`invalid user name '${oneLine(invalid)}'. ${userNameRule}`);
  const authority = folder.authorityOfUsers();
  requireRenew(
    folder,
    users.map((user) => `user-${user}`),
    flags,
    'To replace it, add --renew',
  );
  const start = flags.startNow === true ? await nextSecond() : undefined;
  for (const user of new Set(users)) folder.write(`user-${user}`, await issue(authority, { user }, flags.days, start));
  for (const user of new Set(users)) {
    const files = `--cert ${shellWord(folder.fileOf(`user-${user}`))} --key ${shellWord(folder.fileOf(`user-${user}-key`))}`;
    await printMessage(io, `Created the certificate of ${user} for ${flags.days} days: ${files}`);
  }
}

/** Null in a directory with other users: an unrequested certificate would be one more key to the cluster. */
function defaultUserOf(folder: CertificateFolder, { renew = false }: CommonFlags): string | null {
  return !folder.hasUsers() || (renew && folder.has(`user-${userDefault}`)) ? userDefault : null;
}

function requireRenew(folder: CertificateFolder, names: readonly string[], { renew = false }: CommonFlags, next: string): void {
  const existing = names.find((name) => folder.has(name));
  if (existing !== undefined && !renew)
    throw refusedError(`${folder.fileOf(existing)} already exists. Nothing was changed. ${next}`);
}

/** Without `given` hosts, a member keeps the hosts of its certificate, because clients use them. */
function planOf(folder: CertificateFolder, memberId: number, given: readonly string[] | undefined): MemberPlan {
  const invalid = given?.find((host) => isIP(host) === 0 && !/^(\*\.)?[\w-][\w.-]{0,252}$/.test(host));
  if (invalid !== undefined)
    throw usageError(`invalid --host '${oneLine(invalid)}'. Write host names or IP addresses without ports, separated by spaces`);
  const before = folder.hostsOf(memberId) ?? [];
  const hosts = given?.map(usualFormOf) ?? before;
  if (hosts.length === 0)
    throw usageError(`the hosts of member ${memberId} are unknown. Set --host to the names and IP addresses that clients use`);
  return { memberId, hosts, dropped: before.filter((host) => !hosts.includes(host)) };
}

async function writeMembers(
  folder: CertificateFolder,
  authority: Credential,
  plans: readonly MemberPlan[],
  days: number,
): Promise<void> {
  for (const plan of plans) folder.write(`member-${plan.memberId}`, await issue(authority, plan, days));
}

async function printHosts(io: Io, plans: readonly MemberPlan[]): Promise<void> {
  for (const { memberId, hosts, dropped } of plans) {
    const lost = dropped.length === 0 ? '' : ` They can no longer use ${dropped.join(', ')}.`;
    await printMessage(io, `Clients can connect to member ${memberId} as ${hosts.join(', ')}.${lost}`);
  }
}

function isMemberId(id: number): boolean {
  return Number.isSafeInteger(id) && id >= 1 && id <= memberIdMax;
}

/** Parses a number of members (`3`) or a list of ids (`2,5`). */
function parseMemberIds(text: string): number[] {
  const invalidMembers = usageError(
    `invalid --members. Write the number of members, or their ids separated by commas. The maximum is ${membersMax} members. For one member, run 'env-cli certs member ID'`,
  );
  const numbers = text.split(',').map(Number);
  if (!numbers.every(isMemberId)) throw invalidMembers;
  const ids = numbers.length === 1 ? Array.from({ length: Math.min(numbers[0]!, membersMax + 1) }, (_, i) => i + 1) : numbers;
  if (ids.length > membersMax) throw invalidMembers;
  return [...new Set(ids)];
}

/**
 * Waits for the next second and returns it. The start of a certificate has no smaller unit, so the current second could be before a
 * limit that was set in it.
 */
async function nextSecond(): Promise<Date> {
  const startMs = (Math.floor(Date.now() / 1_000) + 1) * 1_000;
  while (Date.now() < startMs) await sleep(startMs - Date.now());
  return new Date(startMs);
}
