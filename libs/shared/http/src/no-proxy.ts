import { BlockList, isIP } from 'node:net';
import { domainToASCII } from 'node:url';

/** A server. `host` is in lower case, and an IPv6 address has no brackets. */
export interface Destination {
  readonly host: string;
  readonly port: number;
}

/** A proxy would reach its own metadata service, and it would see the credentials in the response. */
const metadataServices = ['169.254.0.0/16', 'fe80::/10', 'fd00:ec2::/32', 'metadata.google.internal'];
const loopback = ['127.0.0.0/8', '::1'];
/** This entry sends calls for the own machine through the proxy too. Chromium has the same entry. */
const proxiedLoopback = '<-loopback>';

/** Whether a server is reached without a proxy. `list` has the form of `NO_PROXY`; entries that are not valid match nothing. */
export function isExcluded(destination: Destination, list: string): boolean {
  const entries = list.toLowerCase().split(/[\s,]+/);
  if (isLoopback(destination.host) && !entries.includes(proxiedLoopback)) return true;
  return [...metadataServices, ...entries].some((entry) => matches(entry, destination));
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || loopback.some((entry) => hasAddress(entry, host));
}

function matches(entry: string, { host, port }: Destination): boolean {
  if (entry === '*') return true;
  const [, pattern = entry, onlyPort] = /^\[(.+)\](?::(\d+))?$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry) ?? [];
  if (onlyPort !== undefined && Number(onlyPort) !== port) return false;
  return isIP(host) === 0 ? hasName(pattern, host) : hasAddress(pattern, host);
}

/** `example.com` and `.example.com` match the domain and its subdomains, and `*.example.com` only the subdomains. */
function hasName(pattern: string, host: string): boolean {
  const domain = domainToASCII(pattern.replace(/^\*?\.|\.$/g, ''));
  const name = host.replace(/\.$/, '');
  return domain !== '' && (name.endsWith(`.${domain}`) || (name === domain && !pattern.startsWith('*')));
}

/** The pattern is an address, a range such as `10.0.0.0/8`, or a range such as `10.0.0.1-10.0.0.9`. */
function hasAddress(pattern: string, host: string): boolean {
  const [, first = '', bits, last] = /^([^/-]+)(?:\/(\d+)|-(.+))?$/.exec(pattern) ?? [];
  if (isIP(first) === 0 || isIP(host) === 0) return false;
  const addresses = new BlockList();
  try {
    if (bits === undefined) addresses.addRange(first, last ?? first, familyOf(first));
    else addresses.addSubnet(first, Number(bits), familyOf(first));
  } catch {
    return false;
  }
  return addresses.check(host, familyOf(host));
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 6 ? 'ipv6' : 'ipv4';
}
