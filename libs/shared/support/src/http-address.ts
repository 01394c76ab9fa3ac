/** What a member reports about its HTTP API. */
export interface HttpPort {
  /** 0 without this API. */
  readonly port: number;
  readonly isLoopback: boolean;
}

const usual = { api: 7371, http: 7391 } as const;

export function isLoopbackHost(host: string): boolean {
  return /^(?:localhost|127(?:\.\d{1,3}){3}|\[?::1\]?)$/i.test(host);
}

/** The HTTP address of the member that clients reach at `host:port`. Null if they can reach none. */
export function httpAddressOf(endpoint: string, { port, isLoopback }: HttpPort, hasTls: boolean): string | null {
  const host = endpoint.slice(0, endpoint.lastIndexOf(':'));
  if (port === 0 || (isLoopback && !isLoopbackHost(host))) return null;
  // The trial and deploy/compose.yaml publish a second member at 7372 and 7392.
  const offset = Number(endpoint.slice(host.length + 1)) - usual.api;
  const isShifted = port === usual.http && offset > 0 && offset < 9;
  return `${hasTls ? 'https' : 'http'}://${host}:${port + (isShifted ? offset : 0)}`;
}
