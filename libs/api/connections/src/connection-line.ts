import { decodeUtf8, encodeUtf8, hexOf, sha256 } from '@env-cli/support';

// These have no side effects, and exist on every supported host.
declare function atob(base64: string): string;
declare function btoa(bytes: string): string;

/** All that a program needs to reach a cluster. docs/programs/connections.md describes its line, and sdk/connection-vectors.json has examples. */
export interface Connection {
  /** Addresses of the gRPC API, as `host:port`. */
  readonly endpoints: readonly string[];
  /** Addresses of the HTTP API. Empty if the members have none. */
  readonly urls: readonly string[];
  readonly namespace: string;
  readonly tls: boolean;
  /** Certificates (PEM). Empty for the CAs of the system. */
  readonly ca: string;
  /** Whether the CAs of the system can also certify `urls`, as behind an ingress. */
  readonly systemCas: boolean;
  /** Whether clients reach gRPC inside a WebSocket to `urls`. `endpoints` is then unused, but must not be empty. */
  readonly webSocket?: true;
  /** A service token, or empty. */
  readonly token: string;
  /** The issuer of an invitation. Only `env-cli join` reads and checks it. */
  readonly login?: object;
}

type Fields = Omit<Connection, 'ca' | 'token' | 'systemCas'> & { readonly systemCas?: boolean };

export const connectionPrefix = 'envcli-connection.';
/** Leaves space for several CAs with large RSA keys. */
const connectionBytesMax = 16 * 1024;
const addressesMax = 16;
const version = '1';

const host = String.raw`(?:[\w.-]{1,253}|\[[\da-fA-F:.]{2,45}\])`;
const endpointPattern = new RegExp(`^${host}:\\d{1,5}$`);

/** No message quotes the line, because it is a secret. */
const problems = {
  length: `is longer than ${connectionBytesMax} bytes`,
  prefix: `does not begin with "${connectionPrefix}". Give the whole line, without quotes`,
  version: 'has a later format. Update this program',
  characters: 'contains a blank, a line break or another foreign character. Copy it again as one line',
  cut: 'is cut off. Copy the whole line again',
  checksum: 'is damaged: its checksum is wrong. Copy it again',
  fields: 'has an invalid address, namespace, CA or token. Create a new one',
  file: 'must be the path of a file that you can read. The line itself belongs in ENV_CLI_CONNECTION',
  rival: 'cannot be used together. Unset one of them',
} as const;

export class InvalidConnection extends Error {
  readonly problem: keyof typeof problems;

  constructor(problem: keyof typeof problems, source: string) {
    super(`${source} ${problems[problem]}`);
    this.problem = problem;
  }
}

/** Of `ca`, it takes only the certificates. Throws {@link InvalidConnection} for a line that no client would accept. */
export function formatConnection({ ca, token, systemCas, ...rest }: Connection): string {
  const fields = String.fromCharCode(...encodeUtf8(JSON.stringify({ ...rest, ...(systemCas && { systemCas }) })));
  const body = connectionPrefix + [version, encoded(fields), encodeCertificates(ca), token].join('.');
  const line = `${body}.${checksumOf(body)}`;
  parseConnection(line, 'the connection');
  return line;
}

/** Throws {@link InvalidConnection}, whose message begins with `source`. */
export function parseConnection(text: string, source: string): Connection {
  const check = (condition: boolean, problem: InvalidConnection['problem']): void => {
    if (!condition) throw new InvalidConnection(problem, source);
  };
  check(text.length <= connectionBytesMax, 'length');
  const line = text.trim();
  check(line.startsWith(connectionPrefix), 'prefix');
  const [, given = '', fields = '', ca = '', token = '', checksum = '', ...more] = line.split('.');
  check(given === version || !/^\d+$/.test(given), 'version');
  check(/^[\w.-]+$/.test(line), 'characters');
  check(checksum.length >= 8, 'cut');
  check(given === version && more.length === 0 && checksum === checksumOf(line.slice(0, -9)), 'checksum');
  try {
    const json = decodeUtf8(Uint8Array.from(decoded(fields), (byte) => byte.charCodeAt(0)));
    const { endpoints, urls, namespace, tls, systemCas = false, webSocket, login } = JSON.parse(json) as Fields;
    const urlPattern = new RegExp(`^${tls ? 'https' : 'https?'}://${host}(?::\\d{1,5})?$`);
    check(allMatch(endpoints, endpointPattern) && endpoints.length > 0 && allMatch(urls, urlPattern), 'fields');
    check(allMatch([namespace], /^[\w.-]{1,128}$/) && [tls, systemCas].every((each) => typeof each === 'boolean'), 'fields');
    check(tls || token + ca === '', 'fields');
    check(webSocket !== true || (tls && urls.length > 0), 'fields');
    return {
      endpoints,
      urls,
      namespace,
      tls,
      ca: decodeCertificates(ca),
      systemCas,
      token,
      ...(webSocket === true && { webSocket }),
      ...(login && { login }),
    };
  } catch {
    throw new InvalidConnection('fields', source);
  }
}

/** The fields of a connection whose clients all use these `https://` addresses. */
export function webSocketFieldsOf(urls: readonly string[]): Pick<Connection, 'endpoints' | 'urls' | 'webSocket'> {
  const endpoints = urls.map((url) => url.slice('https://'.length)).map((each) => (/:\d+$/.test(each) ? each : `${each}:443`));
  return { endpoints, urls, webSocket: true };
}

/** The addresses for a client of gRPC. */
export function addressesOfConnection({ endpoints, urls, webSocket }: Connection): readonly string[] {
  return webSocket === true ? urls : endpoints;
}

function allMatch(list: unknown, pattern: RegExp): boolean {
  return (
    Array.isArray(list) && list.length <= addressesMax && list.every((each) => typeof each === 'string' && pattern.test(each))
  );
}

/** The certificates of a PEM text in DER, one after another, in base64url. */
export function encodeCertificates(pem: string): string {
  return encoded([...pem.matchAll(/-----BEGIN CERTIFICATE-----([^-]+)-----END/g)].map(([, text]) => atob(text!)).join(''));
}

/** Reverses {@link encodeCertificates}. Throws for another string. */
export function decodeCertificates(text: string): string {
  return pemOf(decoded(text));
}

/** Splits certificates in DER. Each is a sequence whose length has one or two bytes. */
function pemOf(der: string): string {
  if (der === '') return '';
  const [tag, form, first, second] = [0, 1, 2, 3].map((at) => der.charCodeAt(at));
  const end = form === 0x81 ? 3 + first! : form === 0x82 ? 4 + first! * 256 + second! : Infinity;
  if (!(tag === 0x30 && end <= der.length)) throw new RangeError('no certificate');
  const lines = btoa(der.slice(0, end)).replaceAll(/.{1,64}/g, '$&\n');
  return `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n${pemOf(der.slice(end))}`;
}

const checksumOf = (body: string): string => hexOf(sha256(encodeUtf8(body))).slice(0, 8);
const encoded = (bytes: string): string => btoa(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
const decoded = (text: string): string => atob(text.replaceAll('-', '+').replaceAll('_', '/'));

/** Whether an address is that of the HTTP port, where gRPC runs inside a WebSocket. */
export function isUrl(address: string): boolean {
  return /^\s*https:\/\//i.test(address);
}
