import { randomBytes } from 'node:crypto';

import type { Client } from '@env-cli/client';
import { parseLoginLink } from '@env-cli/connections';

import type { Cluster, KitOptions } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { attemptProgram, type Result } from '../../kit/program.ts';
import { User } from '../../kit/user.ts';
import { type ProxiedCluster, useProxiedCluster } from '../../api/proxy/proxied-cluster.ts';
import { bundledMember } from '../../support/cluster.ts';

export const secretOf = (url: string): string => parseLoginLink(url)!.secret;

/** A user without a context, on a machine of its own. */
export function newMachine(env: Readonly<Record<string, string>> = {}): User {
  const home = useFolder();
  return new User({ env: { HOME: home, XDG_CONFIG_HOME: home, BROWSER: 'true', ENV_CLI_TIMEOUT: '60s', ...env } });
}

/** `env-cli-server invite` on the machine of the first member. */
export function inviteAtMember({ processes }: Cluster, ...args: readonly string[]): Promise<Result> {
  return attemptProgram([process.execPath, bundledMember, 'invite', ...args, '--data-dir', processes.member(1).dataDir]);
}

/** A login that a test holds. */
export interface HeldLogin {
  readonly id: string;
  readonly token: string;
  readonly user: User;
  readonly client: Client;
}

export interface Team extends ProxiedCluster {
  /** Returns a login link of the cluster's administrator. */
  readonly invite: (line: string) => Promise<string>;
  readonly logIn: (url: string) => Promise<HeldLogin>;
  /** Invites a person, and logs in. */
  readonly join: (line: string) => Promise<HeldLogin>;
  /** Like {@link newMachine}, with the CA of the proxy. */
  readonly machine: () => User;
}

/** A cluster behind a proxy. Its administrator has a certificate. */
export async function useTeam(options: KitOptions = {}): Promise<Team> {
  const proxied = await useProxiedCluster(options);
  const { cluster, proxy, anonymous } = proxied;
  const stranger = await anonymous.client();
  const invite: Team['invite'] = async (line) => (await cluster.admin.run(`invite ${line}`)).stdout.trim();
  const logIn: Team['logIn'] = async (url) => {
    const { token } = await stranger.people.logIn({ secret: secretOf(url), loginSecret: randomBytes(32) });
    const user = anonymous.with({ env: { ENV_CLI_TOKEN: token } });
    const client = await user.client();
    return { id: (await client.access.whoAmI()).loginId!, token, user, client };
  };
  return {
    ...proxied,
    invite,
    logIn,
    join: async (line) => logIn(await invite(line)),
    machine: () => newMachine({ ENV_CLI_CA: proxy.caFile }),
  };
}

/** The principal of a client, or the reason of its refusal. */
export function standingOf({ client }: Pick<HeldLogin, 'client'>): Promise<string | null> {
  return client.access.whoAmI().then(
    ({ principal }) => principal,
    ({ reason }: { readonly reason: string }) => reason,
  );
}
