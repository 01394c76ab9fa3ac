import type { ObjectOptions } from './mirror-objects.ts';
import type { RolloutOptions } from './mirror-workloads.ts';

/** Options of mirrors to Docker Swarm. The cluster sets defaults for omitted options. */
export interface DockerSwarmOptions extends ObjectOptions, RolloutOptions {
  /** The name of the engine in the environment variables of the members. Defaults to the engine in `DOCKER_HOST`. */
  readonly server?: string;
  /** Defaults to none. */
  readonly prefix?: string;
  /** Whether the mirror writes configs instead of secrets. Defaults to false. An environment with a secret variable is not written to configs. */
  readonly configs?: boolean;
  /** Whether services that use an object of the mirror get the new one after a change. Defaults to false. */
  readonly updateServices?: boolean;
}
