import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';

import { type Credential, hostsOf, issue, usualFormOf } from '@env-cli/certificates';

import type { ClusterFolder, FolderEdits, FolderMember } from '../../cluster-folder/cluster-folder.ts';
import { refusedError, usageError } from '../../errors/cli-error.ts';
import { oneLine } from '../../output/text.ts';
import { authorityIn } from './authorities.ts';
import { type OptionChanges, withOptions } from './edited-configuration.ts';
import { addressOf, isHost } from './init/cluster-plan.ts';
import { memberEdits } from './init/member-folder.ts';

/** A member of the folder, and the member that takes its settings to another machine. */
export interface Move {
  readonly from: FolderMember;
  readonly to: FolderMember;
}

const listenOptions = ['server.listen', 'server.peer_listen', 'http.listen', 'distributed.region_listen'];
const dayMs = 86_400_000;

export function checkedHost(text: string): string {
  if (isHost(text)) return usualFormOf(text);
  throw usageError(`invalid machine '${oneLine(text)}'. Write its host name or IP address, without a user or a port`);
}

export function hostIn(address: string): string {
  return usualFormOf(address.replace(/:\d+$/, '').replace(/^\[|\]$/g, ''));
}

export function portIn(address: string): number {
  return Number(address.split(':').at(-1));
}

function atHost(address: string, host: string): string {
  return `${isIP(host) === 6 ? `[${host}]` : host}:${portIn(address)}`;
}

/** The peer address after the move. */
export function peerAddressOf(folder: ClusterFolder, { from, to }: Move): string {
  const listen = folder.configurationOf(from).options.get('server.peer_listen');
  return typeof listen === 'string' ? atHost(listen, to.host) : addressOf(to.host, 'peer');
}

export function machinesEdit(members: readonly FolderMember[]): FolderEdits {
  return { machines: members.map(({ name, host }) => `${name} ${host}\n`).join('') };
}

/** Empty unless the member advertises a moved machine to other regions. Without that option, the addresses follow the members. */
export function regionAddressChanges(folder: ClusterFolder, member: FolderMember, moves: readonly Move[]): OptionChanges {
  const written = folder.configurationOf(member).options.get('distributed.region_advertise') as string | string[] | undefined;
  const before = typeof written === 'string' ? written.split(',').map((each) => each.trim()) : (written ?? []);
  const after = before.map((address) => {
    const move = moves.find(({ from }) => from.host === hostIn(address));
    return move === undefined ? address : atHost(address, move.to.host);
  });
  return after.join() === before.join() ? {} : { 'distributed.region_advertise': after };
}

/** The configuration and a new certificate for `move.to`. The signer is the CA of the folder by default. */
export async function movedMemberEdits(
  folder: ClusterFolder,
  move: Move,
  changes: OptionChanges,
  signer?: Credential,
): Promise<FolderEdits> {
  const { from, to } = move;
  const configuration = withOptions(folder.read(`${from.name}/member.toml`), {
    'server.member_id': to.id,
    ...addressChanges(folder, move),
    ...changes,
  });
  const { hosts, days } = certifiedIn(folder, `${from.name}/member.pem`);
  const holder = { memberId: to.id, hosts: [...new Set([to.host, ...hosts.filter((host) => host !== from.host)])] };
  const credential = await issue(signer ?? authorityIn(folder, 'ca'), holder, days);
  return memberEdits({ id: to.id, configuration, credential, shared: {} });
}

function certifiedIn(folder: ClusterFolder, file: string): { readonly hosts: readonly string[]; readonly days: number } {
  const certificate = folder.read(file);
  try {
    const { validFrom, validTo } = new X509Certificate(certificate);
    return { hosts: hostsOf(certificate), days: Math.max(1, Math.round((Date.parse(validTo) - Date.parse(validFrom)) / dayMs)) };
  } catch {
    throw refusedError(`${folder.pathOf(file)} is no certificate. Restore it from a copy of the folder`);
  }
}

function addressChanges(folder: ClusterFolder, { from, to }: Move): OptionChanges {
  if (from.host === to.host) return {};
  const { options, apiAddress } = folder.configurationOf(from);
  // On the machine itself, its name can resolve to loopback or to the address of a gateway.
  const bound = isIP(to.host) === 0 ? '0.0.0.0' : to.host;
  const isMoved = (host: string): boolean => host === from.host || (host === '0.0.0.0' && isIP(to.host) === 6);
  const changes: Record<string, string> = { 'server.advertise': atHost(apiAddress, to.host) };
  for (const option of listenOptions) {
    const address = options.get(option);
    if (typeof address === 'string' && isMoved(hostIn(address))) changes[option] = atHost(address, bound);
  }
  if (options.get('observability.metrics_host') === from.host) changes['observability.metrics_host'] = bound;
  return changes;
}
