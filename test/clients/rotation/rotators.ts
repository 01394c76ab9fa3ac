import { type Cluster, type KitOptions, useCluster } from '../../kit/cluster.ts';
import { Rotation } from './rotation.ts';

export interface Rotators extends Cluster {
  /** The rotation of `NAME/db`. Its rotator is a developer of that folder. */
  readonly create: (name: string) => Promise<Rotation>;
  /** A rotation that has published the user `a`. */
  readonly started: (name: string) => Promise<Rotation>;
  readonly revision: () => Promise<number>;
}

/** Starts a cluster with access control, in which each rotation has its own service. */
export async function useRotators(options: KitOptions = {}): Promise<Rotators> {
  const cluster = await useCluster({ access: true, ...options });
  const { client, folder, addService } = cluster;
  const create = async (name: string): Promise<Rotation> => {
    await client.environments.create(`${name}/db`);
    return new Rotation(folder, `${name}/db`, (await addService(name, `developer ${name}/`)).env);
  };
  const started = async (name: string): Promise<Rotation> => {
    const rotation = await create(name);
    await rotation.step();
    return rotation;
  };
  return { ...cluster, create, started, revision: async () => (await client.access.whoAmI()).header.revision };
}
