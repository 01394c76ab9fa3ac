import { TargetError } from '@env-cli/outbox';

/** The environment of the member. Only it says which engines mirrors can reach, because an engine has all permissions on its machine. */
export type MemberEnvironment = Readonly<Record<string, string | undefined>>;

/** The address of a Docker engine. */
export type EngineAddress =
  | { readonly kind: 'socket'; readonly path: string }
  /** `certificates`: the folder with ca.pem, cert.pem and key.pem. Null: a connection without TLS. */
  | { readonly kind: 'tcp'; readonly host: string; readonly port: number; readonly certificates: string | null };

/**
 * Reads the variables of the Docker command line. `server` is an empty string for the default engine, and otherwise the suffix of the variables.
 * Throws {@link TargetError} (`refused`) if they name no engine.
 */
export function engineAddressOf(server: string, env: MemberEnvironment): EngineAddress {
  const suffix = server === '' ? '' : `_${server.toUpperCase().replaceAll('-', '_')}`;
  const valueOf = (name: string) => env[`${name}${suffix}`] ?? '';
  const value = valueOf('DOCKER_HOST');
  // The command line of Docker would use the engine of this machine. A mirror uses only an engine that the operator of the member names.
  if (value === '') throw new TargetError('refused', `DOCKER_HOST${suffix} is not set in the environment of this member`);
  const path = /^unix:\/\/(\/.+)$/.exec(value)?.[1];
  if (path !== undefined) return { kind: 'socket', path };
  const [, host, port] = /^tcp:\/\/([A-Za-z0-9.-]{1,253}|\[[0-9A-Fa-f:.]{2,45}\])(?::(\d{1,5}))?\/?$/.exec(value) ?? [];
  if (host === undefined || !URL.canParse(`http://${host}:${port ?? ''}`)) {
    const allowed = 'unix:///var/run/docker.sock or tcp://manager.example.com:2376';
    throw new TargetError('refused', `DOCKER_HOST${suffix} must be an address such as ${allowed}`);
  }
  const certificates = valueOf('DOCKER_CERT_PATH');
  const tlsSwitch = ['DOCKER_TLS_VERIFY', 'DOCKER_TLS'].find((name) => valueOf(name) !== '');
  const hasTls = certificates !== '';
  if (tlsSwitch !== undefined && !hasTls) {
    throw new TargetError('refused', `${tlsSwitch}${suffix} is set, but DOCKER_CERT_PATH${suffix} is not`);
  }
  return {
    kind: 'tcp',
    host: host.replaceAll(/[[\]]/g, ''),
    port: port === undefined ? (hasTls ? 2376 : 2375) : Number(port),
    certificates: hasTls ? certificates : null,
  };
}
