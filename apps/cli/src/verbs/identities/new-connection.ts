import { type Client, isUrl, parseAddresses } from '@env-cli/client';
import { type Connection, formatConnection, InvalidConnection, webSocketFieldsOf } from '@env-cli/connections';
import { httpAddressOf, isLoopbackHost } from '@env-cli/support';

import { certificatesIn } from '../../certificates/pem.ts';
import { usageError } from '../../errors/cli-error.ts';
import { inputLimits, readInput } from '../../formats/bounded-input.ts';
import { type Invocation, lazyClient } from '../../invocation.ts';

export interface ConnectionFlags {
  readonly programEndpoint?: string | undefined;
  readonly programUrl?: string | undefined;
}

interface NewConnection {
  /** Without a token. */
  readonly connection: Connection;
  /** The lines that show its addresses. */
  readonly notes: readonly string[];
}

/** A member that is down must not hold up the command for longer. */
const memberMsMax = 3_000;
/** Reserves the space of a token, and of the issuer of an invitation. */
const filler = 'x'.repeat(2_000);

/** The connection to the cluster of this call. Null for another output than `-o connection`. */
export async function newConnection(
  invocation: Invocation,
  { programEndpoint, programUrl }: ConnectionFlags,
): Promise<NewConnection | null> {
  if (invocation.output !== 'connection') {
    if ((programEndpoint ?? programUrl) === undefined) return null;
    throw usageError('--program-endpoint and --program-url require -o connection');
  }
  const { namespace, tls } = invocation.settings;
  const addresses = await addressesOf(invocation, { programEndpoint, programUrl });
  const { endpoints, urls, webSocket } = addresses;
  const connection = { ...addresses, namespace, tls: tls !== null, ca: await trustedCaOf(invocation), token: '' };
  requireValid(connection);
  const notes = [
    `The connection has the addresses ${[...(webSocket ? [] : endpoints), ...urls].join(', ')}.`,
    urls.length === 0 &&
      'It has no HTTP address, which env-cli-run, Terraform, Python and Go need. Set http.listen on the members, or use --program-url.',
    programUrl === undefined &&
      endpoints.every((each) => isLoopbackHost(each.replace(/:\d+$/, ''))) &&
      'They work only on this machine. For other machines, use --program-endpoint.',
  ];
  return { connection, notes: notes.filter((note) => note !== false) };
}

type Addresses = Pick<Connection, 'endpoints' | 'urls' | 'webSocket' | 'systemCas'>;

async function addressesOf(invocation: Invocation, { programEndpoint, programUrl }: ConnectionFlags): Promise<Addresses> {
  const { endpoint, connection: own } = invocation.settings;
  const endpoints = parseAddresses(programEndpoint ?? endpoint);
  const kept = programEndpoint === undefined && own?.urls.length ? own : null;
  const given = programUrl?.split(',').map((url) => url.trim().replace(/\/$/, '')) ?? kept?.urls;
  const systemCas = programUrl !== undefined || kept?.systemCas === true;
  if (endpoints.some(isUrl)) {
    const urls = given ?? endpoints;
    if (![...endpoints, ...urls].every(isUrl))
      throw usageError('the addresses of a connection must all be URLs, or all be HOST:PORT. Name them with --program-endpoint');
    return { ...webSocketFieldsOf(urls), systemCas: systemCas || programEndpoint !== undefined };
  }
  if (given === undefined) return { endpoints, ...(await httpAddressesOf(invocation, endpoints)) };
  const proxied = given.every(isUrl) ? webSocketFieldsOf(given) : null;
  if (proxied?.endpoints.join() !== endpoints.join()) return { endpoints, urls: given, systemCas };
  // One port for both kinds of clients can also be that of an ingress with a route for gRPC, which need not pass WebSockets.
  const { proxyUrl } = await portAt(invocation, endpoint);
  return { ...(proxyUrl === undefined ? { endpoints, urls: given } : proxied), systemCas };
}

/** The certificates (PEM) with which this call verifies the members. Empty for those of the system. */
export async function trustedCaOf({ io, settings: { tls } }: Invocation): Promise<string> {
  if (tls?.caFile === undefined) return tls?.ca ?? '';
  const certificates = certificatesIn((await readInput(io, tls.caFile, inputLimits.credential)).toString());
  if (certificates.length === 0) throw usageError('the file of --ca contains no certificate, or a damaged one');
  return certificates.map((each) => each.toString()).join('');
}

async function portAt(
  { settings }: Invocation,
  endpoint: string,
  timeoutMs = settings.timeoutMs,
): ReturnType<Client['identities']['httpPort']> {
  const client = await lazyClient({ ...settings, endpoint, timeoutMs }, null, { followLeader: false });
  return await client.identities.httpPort().finally(() => client.close());
}

/** Asks each member for its port. An address that does not respond gets the port of another member. */
async function httpAddressesOf(invocation: Invocation, endpoints: readonly string[]): Promise<Omit<Addresses, 'endpoints'>> {
  const { settings } = invocation;
  const asked = parseAddresses(settings.endpoint);
  const any = await portAt(invocation, settings.endpoint);
  if (any.proxyUrl !== undefined) return { urls: [any.proxyUrl], systemCas: true };
  const ports = await Promise.all(
    endpoints.map(async (each) => (asked.includes(each) ? await portAt(invocation, each, memberMsMax).catch(() => any) : any)),
  );
  const urls = endpoints.flatMap((each, at) => httpAddressOf(each, ports[at]!, settings.tls !== null) ?? []);
  return { urls: [...new Set(urls)], systemCas: false };
}

function requireValid(connection: Connection): void {
  if (!connection.urls.every((url) => URL.canParse(url)) || !isValid({ ...connection, ca: '' }))
    throw usageError(
      'a connection needs a valid namespace, and at most 16 addresses of each kind. Write --program-url as https://HOST:PORT',
    );
  if (!isValid(connection))
    throw usageError('the file of --ca is too large for a connection. Name a file with only the CA of the cluster');
}

function isValid(connection: Connection): boolean {
  try {
    formatConnection({ ...connection, login: { filler } });
    return true;
  } catch (error) {
    if (!(error instanceof InvalidConnection)) throw error;
    return false;
  }
}
