import assert from 'node:assert/strict';

import { type Cluster, type KitOptions, useCluster } from '../../kit/cluster.ts';
import type { User, UserOptions } from '../../kit/user.ts';

export const secret = 'zebra-stripes';

/** root is the administrator, dev maintains `payments/`, and the others are its developers. */
export interface PaymentsTeam extends Cluster, Readonly<Record<'root' | 'dev' | 'lea' | 'leo' | 'robot', User>> {
  /** Runs a command of dev, and returns the number of the request that it submits. */
  readonly submit: (command: string, options?: UserOptions) => Promise<string>;
  readonly valueOf: (environment: string, variable: string) => Promise<string>;
}

/** Starts a cluster with access control, the team, `payments/prod` and `payments/dev`. `cli` is the command line for members of an earlier build. */
export async function usePaymentsTeam(options: KitOptions = {}, cli?: readonly string[]): Promise<PaymentsTeam> {
  const cluster = await useCluster({ access: true, admin: 'root', ...options });
  const { admin: root, addUser } = cluster;
  for (const line of [
    'set payments/prod POOL_SIZE=10 OLD=1 --create',
    'set payments/prod TOKEN=tiger --secret',
    'set payments/dev LOG_LEVEL=info --create',
  ])
    await (cli
      ? root
          .start([...cli, ...line.split(' ')])
          .result()
          .then((result) => result.expecting(0, line))
      : root.run(line));
  const dev = await addUser('dev', 'maintainer payments/');
  return {
    ...cluster,
    root,
    dev,
    lea: await addUser('lea', 'developer payments/'),
    leo: await addUser('leo', 'developer payments/'),
    robot: await addUser('robot', 'developer payments/'),
    submit: async (command, settings) => {
      const { stdout, output } = await dev.attempt(command, settings);
      return /^request (\d+)\n$/.exec(stdout)?.[1] ?? assert.fail(`${command} has submitted no request: ${output}`);
    },
    valueOf: async (environment, variable) => (await root.attempt(`get ${environment} ${variable} --reveal`)).stdout.trim(),
  };
}

/** Leaves single spaces between the columns of a table. */
export function singleSpaced(text: string): string {
  return text.replaceAll(/ +/g, ' ');
}
