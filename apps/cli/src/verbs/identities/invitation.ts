import { addressesOfConnection, connectionPrefix, InvalidConnection, parseConnection } from '@env-cli/connections';

import { certificatesIn } from '../../certificates/pem.ts';
import { type CliError, refusedError } from '../../errors/cli-error.ts';

/** The public facts that a person needs for the first login. */
export interface Invitation {
  readonly endpoint: string;
  readonly namespace: string;
  /** The name of the issuer in the cluster. */
  readonly issuer: string;
  readonly issuerUrl: string;
  readonly clientId: string;
  /** Certificates (PEM). Empty for an `https://` address that a CA of the system certifies. */
  readonly ca: string;
}

const format = 'env-cli-invitation/1';
const certificatesMax = 8;
const address = String.raw`(?:[\w.-]{1,253}|\[[\da-fA-F:.]{2,45}\])(?::\d{1,5})?`;

/** A person reads these values before the decision, so they contain only visible ASCII, and no user name before a host. */
const patterns = {
  endpoint: new RegExp(`^(?:${address}(?:,${address}){0,15}|https://${address}(?:,https://${address}){0,15})$`),
  namespace: /^[\w.-]{1,128}$/,
  issuer: /^[\w.-]{1,128}$/,
  issuerUrl: new RegExp(`^https://${address}(?:/[!-~]{0,512})?$`),
  clientId: /^[!-~]{1,256}$/,
  ca: /-----BEGIN CERTIFICATE-----/,
} as const satisfies Record<keyof Invitation, RegExp>;

/** Throws for an invitation that {@link parseInvitation} would refuse. */
export function formatInvitation(invitation: Invitation): string {
  const valid = checked({ ...invitation }, (what) =>
    refusedError(`cannot create the invitation: ${what}. Check 'env-cli context show' and 'env-cli issuer list'`),
  );
  return `${JSON.stringify({ format, ...valid }, null, 2)}\n`;
}

/** Parses untrusted input. A refusal names `source`, and quotes nothing of the input. */
export function parseInvitation(text: string, source: string): Invitation {
  const invalid = (what: string): CliError =>
    refusedError(`${source} is not a valid invitation: ${what}. Ask an administrator for the output of 'env-cli invite'`);
  if (text.includes(connectionPrefix)) return checked(fieldsOfConnection(text, invalid), invalid);
  let fields: Record<string, unknown>;
  try {
    fields = { ...(JSON.parse(text) as object) };
  } catch {
    throw invalid('it is not JSON');
  }
  if (fields['format'] !== format) throw invalid(`its format is not ${format}`);
  if (Object.keys(fields).some((name) => name !== 'format' && !Object.hasOwn(patterns, name)))
    throw invalid('it has an unknown field');
  return checked(fields, invalid);
}

function fieldsOfConnection(line: string, invalid: (what: string) => CliError): Record<string, unknown> {
  try {
    const connection = parseConnection(line, 'it');
    const { namespace, login, webSocket, systemCas } = connection;
    // A context has one kind of trust. With both, the CA of the line is that of the members, which the proxy does not use.
    const ca = webSocket && systemCas ? '' : connection.ca;
    if (login === undefined) throw invalid('it is a connection for programs, which read it from ENV_CLI_CONNECTION');
    return { ...login, endpoint: addressesOfConnection(connection).join(), namespace, ca };
  } catch (error) {
    throw error instanceof InvalidConnection ? invalid(error.message) : error;
  }
}

function checked(fields: Readonly<Record<string, unknown>>, invalid: (what: string) => CliError): Invitation {
  const field = (name: keyof Invitation): string => {
    const value = fields[name];
    if (typeof value === 'string' && patterns[name].test(value)) return value;
    throw invalid(`the field ${name} is missing or invalid`);
  };
  const isPublic = fields['ca'] === '' && field('endpoint').startsWith('https://');
  const certificates = isPublic ? [] : certificatesIn(field('ca'));
  if ((certificates.length === 0 && !isPublic) || certificates.length > certificatesMax)
    throw invalid(`the field ca must contain 1 to ${certificatesMax} certificates`);
  return {
    endpoint: field('endpoint'),
    namespace: field('namespace'),
    issuer: field('issuer'),
    issuerUrl: field('issuerUrl'),
    clientId: field('clientId'),
    ca: certificates.map((certificate) => certificate.toString()).join(''),
  };
}

/** The lines that the administrator and the invited person can compare. */
export function summaryOf({ endpoint, namespace, issuerUrl, clientId, ca }: Invitation): readonly string[] {
  return [
    `Cluster: ${endpoint}, namespace ${namespace}`,
    `Login: ${issuerUrl}, client ${clientId}`,
    ...certificatesIn(ca).map(({ fingerprint256 }) => `CA (SHA-256): ${fingerprint256.replaceAll(':', '')}`),
  ];
}
