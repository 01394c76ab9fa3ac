import type { ObjectOptions } from './mirror-objects.ts';

/** Options of mirrors to Consul. The cluster sets defaults for omitted options. */
export interface ConsulKvOptions extends ObjectOptions {
  /** The name of the server in the environment variables of the members. Defaults to the server in `CONSUL_HTTP_ADDR`. */
  readonly server?: string;
  /** Defaults to the datacenter of the agent. */
  readonly datacenter?: string;
  /** Defaults to `env-cli/`. */
  readonly prefix?: string;
  /** Maximum number of calls per second, from 1 to 100,000. Defaults to 200. */
  readonly callsPerSecond?: number;
}

/** Options of mirrors to Nomad. The cluster sets defaults for omitted options. */
export interface NomadVariablesOptions {
  /** The name of the server in the environment variables of the members. Defaults to the server in `NOMAD_ADDR`. */
  readonly server?: string;
  /** Defaults to the region of the agent. */
  readonly region?: string;
  /** The namespace of Nomad. Defaults to `default`. */
  readonly nomadNamespace?: string;
  /** Defaults to `env-cli/`. */
  readonly prefix?: string;
  /** Maximum number of calls per second, from 1 to 100,000. Defaults to 200. */
  readonly callsPerSecond?: number;
}
