import type { GrantKey } from '@env-cli/client';

import type { Cluster } from '../../kit/cluster.ts';
import type { Program } from '../../kit/program.ts';
import { type Line, User } from '../../kit/user.ts';

export const secret = `it's "$(secret)" ü\n\\second line\n`;

export interface Consumer {
  readonly user: User;
  readonly grant: GrantKey;
  readonly tokenId: string;
  /** Starts the command line in the folder of the cluster. */
  readonly spawn: (line: Line) => Program;
}

/** Creates an environment with LEVEL and the secret KEY, and a service that may only read it. */
export async function addConsumer({ client, addresses, folder, pem }: Cluster, name: string): Promise<Consumer> {
  await client.environments.create(name, { variables: { LEVEL: 'info', KEY: { value: secret, secret: true } } });
  const grant: GrantKey = { subject: `service:default/${name}`, role: 'consumer', namespace: 'default', environments: name };
  await client.access.change([{ give: grant }]);
  const { token, id } = await client.identities.createToken(name);
  // Unlike the users of the kit, it has the default timeout, which it waits for in an outage.
  const user = new User({ env: { HOME: folder, ENV_CLI_ENDPOINT: addresses, ENV_CLI_CA: pem('ca'), ENV_CLI_TOKEN: token } });
  return { user, grant, tokenId: id, spawn: (line) => user.spawn(line, { cwd: folder }) };
}
