import { isLoopback } from '../base/addresses.ts';
import { showAddress } from '../base/options/kinds.ts';
import type { OptionValues } from '../base/options/table.ts';

/** Describes the settings that a member accepts, although they can expose data or send writes to the wrong cluster. */
export function startWarnings(options: OptionValues, env: NodeJS.ProcessEnv, isDrill: boolean): string[] {
  // A drill calls no object store and no mirror target.
  return isDrill
    ? drillWarnings(options)
    : [...backupWarnings(options), ...(options['mirrors.enabled'] ? dockerWarnings(env) : [])];
}

function drillWarnings({ 'server.advertise': advertise, 'server.listen': listen }: OptionValues): string[] {
  if (advertise === null || showAddress(advertise) === showAddress(listen)) return [];
  return [
    `clients of this drill are sent to ${showAddress(advertise)}. If that is an address of production, they read and write there. Set --advertise to the address of the drill`,
  ];
}

function backupWarnings({ 'backup.url': url }: OptionValues): string[] {
  if (!isRemote(URL.parse(url)?.searchParams.get('endpoint') ?? '', 'http:')) return [];
  return [
    'backups are uploaded without TLS, so their names, access rules and unencrypted values are readable on the network. Use an endpoint with https:// in backup.url',
  ];
}

function dockerWarnings(env: NodeJS.ProcessEnv): string[] {
  return Object.entries(env).flatMap(([name, address = '']) => {
    const certificates = name.replace('HOST', 'CERT_PATH');
    if (!/^DOCKER_HOST(_|$)/.test(name) || env[certificates] || !isRemote(address, 'tcp:')) return [];
    return `a mirror to the Docker engine in ${name} sends secrets without TLS. Set ${certificates}, unless the network is private`;
  });
}

/** Whether an address has this protocol, and names another machine. */
function isRemote(address: string, protocol: string): boolean {
  const url = URL.parse(address);
  return url?.protocol === protocol && !isLoopback(url.hostname.replaceAll(/[[\]]/g, ''));
}
