import { createHash, randomBytes } from 'node:crypto';
import { hostname } from 'node:os';

import { parseAddresses } from '@env-cli/client';
import { parseLoginLink } from '@env-cli/connections';
import { shellWord } from '@env-cli/support';

import { askLine, confirm } from '../../arguments/confirm.ts';
import { certificatesIn } from '../../certificates/pem.ts';
import { refusedError, usageError } from '../../errors/cli-error.ts';
import { failureOf } from '../../errors/failure.ts';
import { inputLimits } from '../../formats/bounded-input.ts';
import { readText } from '../../formats/read-text.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { formatTime, oneLine } from '../../output/text.ts';
import { changeLogin, type Login, readLogins } from '../../settings/logins.ts';
import type { Flags } from '../../settings/settings.ts';
import { withBrowserCallback } from './browser-callback.ts';
import { LoginTarget } from './login-target.ts';

const loginSecretBytes = 32;
const labelLengthMax = 64;
const anonymous = { credentials: null } as const;

const hashOf = (data: string | Uint8Array): string => createHash('sha256').update(data).digest('base64url');
const deviceName = (): string =>
  hostname()
    .replaceAll(/[^\w.-]/g, '')
    .slice(0, labelLengthMax);

/** `env-cli login LINK` and `env-cli login URL`. `logInAt` runs for a URL. */
export async function loginWithArgument(
  invocation: Invocation,
  argument: string,
  flags: Flags & { readonly yes?: boolean },
  logInAt: (invocation: Invocation) => Promise<void>,
): Promise<void> {
  const { io } = invocation;
  const text =
    argument === '-'
      ? ((await askLine(io, 'Paste the login link: ')) ?? (await readText(io, '-', inputLimits.invitation)))
      : argument;
  const link = parseLoginLink(text);
  if (link === null) {
    const origin = /^(https:\/\/[^\s/#?@]+)(?:\/(?:ui\/?)?)?$/.exec(text.trim())?.[1];
    // No message quotes the argument, because it can be most of a secret.
    if (origin === undefined)
      throw usageError('the argument must be a whole login link, or the address of the cluster as https://HOST');
    return await new LoginTarget(invocation, { endpoint: parseAddresses(origin).join(), ca: '' }, flags).use(logInAt);
  }
  const target = new LoginTarget(invocation, link, flags);
  await printMessage(io, `Cluster: ${link.endpoint}`);
  for (const { fingerprint256 } of certificatesIn(target.ca))
    await printMessage(io, `CA (SHA-256): ${fingerprint256.replaceAll(':', '')}`);
  if (flags.yes !== true) await confirm(io, 'Your commands will send values to this cluster. Do you trust it?');
  await target.use((own) => useLoginLink(own, link.secret));
}

/** Lets the console at `url` create a login link that works only for this process, as with PKCE (RFC 7636). */
export async function loginWithConsole(invocation: Invocation, url: string, port: number): Promise<void> {
  const { io } = invocation;
  const [loginSecret, state] = [randomBytes(loginSecretBytes), randomBytes(16).toString('base64url')];
  const response = await withBrowserCallback(io, { port, state }, async (callback) => {
    await printMessage(io, "Without a browser on this machine, create a login link in the console, and run 'env-cli login -'.");
    return new URL(
      `/ui/authorize?${new URLSearchParams({ port: callback.port, state, hash: hashOf(loginSecret), device: deviceName() }).toString()}`,
      url,
    );
  });
  const secret = response.searchParams.get('secret');
  if (secret === null) throw refusedError('the login was declined in the console');
  await useLoginLink(invocation, secret, loginSecret);
}

async function useLoginLink(
  invocation: Invocation,
  secret: string,
  chosen: Buffer = randomBytes(loginSecretBytes),
): Promise<void> {
  const [{ io }, { endpoint }] = [invocation, invocation.settings];
  // The login in use stays until the new one is certain.
  const pendingKey = `${endpoint} pending`;
  const { [endpoint]: before, [pendingKey]: pending } = readLogins(io.env);
  const loginLinkHash = hashOf(secret);
  const login = await withClient(
    invocation,
    async ({ people }) => {
      const earlier = [pending, before].find((each) => each?.attempt?.loginLinkHash === loginLinkHash);
      const person = earlier?.person ?? (await people.describeLoginLink(secret)).name;
      if (before !== undefined && before.person !== person && (before.refreshToken !== null || before.endMs > Date.now()))
        throw refusedError(
          `the login link is for ${oneLine(person)}, and you have another login to this address. The login link is still unused. To replace your login, run 'env-cli logout --endpoint ${shellWord(endpoint)}' first`,
        );
      const attempt = earlier?.attempt ?? { loginLinkHash, loginSecret: chosen.toString('base64url') };
      const started: Login = { issuer: '', url: '', clientId: '', token: '', endMs: 0, refreshToken: null, person, attempt };
      await changeLogin(io.env, pendingKey, (store) => store(started));
      const { token, expireTime } = await people.logIn({
        secret,
        loginSecret: Buffer.from(attempt.loginSecret, 'base64url'),
        label: deviceName(),
      });
      return { ...started, token, endMs: expireTime.getTime() };
    },
    anonymous,
  );
  await changeLogin(io.env, endpoint, (store) => store(login));
  await changeLogin(io.env, pendingKey, (store) => store(null));
  if (before?.person !== undefined && before.token !== login.token) await endLogin(invocation, before);
  await printMessage(io, `You are logged in as ${oneLine(login.person!)}, until ${formatTime(new Date(login.endMs))}.`);
}

/** Ends the login of a person in its cluster. Returns why a copy of it can still work, or null. */
export async function endLogin(invocation: Invocation, { token }: Login): Promise<string | null> {
  try {
    await withClient(invocation, (client) => client.people.end(), { credentials: () => Promise.resolve(token) });
    return null;
  } catch (error) {
    const { reason = '' } = error as { readonly reason?: string };
    return ['TOKEN_REJECTED', 'TOKEN_EXPIRED'].includes(reason) ? null : failureOf(error, {}, invocation.io.now()).message;
  }
}
