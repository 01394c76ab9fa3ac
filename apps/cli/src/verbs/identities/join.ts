import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { resolve } from 'node:path';

import { shellWord } from '@env-cli/support';

import { confirm } from '../../arguments/confirm.ts';
import { certificatesIn } from '../../certificates/pem.ts';
import { refusedError, usageError } from '../../errors/cli-error.ts';
import { inputLimits, inputName } from '../../formats/bounded-input.ts';
import { readText } from '../../formats/read-text.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { type Io, printMessage } from '../../output/io.ts';
import { readContextFile, replaceContextFiles } from '../../settings/context-files.ts';
import { findContext, readContexts } from '../../settings/contexts.ts';
import { fileOptionNames, longFlagOf } from '../../settings/global-options.ts';
import { readLogins } from '../../settings/logins.ts';
import { addContext, overridingVariables, requireFreeContextName } from '../../settings/new-context.ts';
import { writePrivateFile } from '../../settings/private-file.ts';
import { type Flags, readOwnSettings } from '../../settings/settings.ts';
import { type Invitation, parseInvitation, summaryOf } from './invitation.ts';
import { type LoginFlags, loginWith } from './login.ts';

export interface JoinFlags extends Flags, Omit<LoginFlags, 'issuer'> {
  readonly yes?: boolean;
  readonly newCa?: boolean;
}

/** `env-cli join NAME FILE`. Connects only after the confirmation, and stores the context only after the login. */
export async function join(
  invocation: Invocation,
  { name, file }: { readonly name: string; readonly file: string },
  flags: JoinFlags,
): Promise<void> {
  const { io } = invocation;
  if (flags.newCa === true) return takeNewAuthority(io, { name, file }, flags);
  requireFreeContextName(io.env, name);
  refuseOtherConnection(io, flags);
  const invitation = parseInvitation(await readText(io, file, inputLimits.invitation), inputName(file));
  refuseKnownEndpoint(io, invitation);
  for (const line of [...summaryOf(invitation), ...sharedClientWarnings(io, invitation)]) await printMessage(io, line);
  if (flags.yes !== true) await confirm(io, 'This cluster receives a token of your login. Do you trust it?');

  await loginTo(invocation, invitation, flags);
  const { endpoint, namespace, ca } = invitation;
  const isDefault = Object.keys(readContexts(io.env).contexts).length === 0;
  addContext(io.env, { name, options: { endpoint, namespace }, files: ca === '' ? {} : { ca }, isDefault });
  const next = isDefault ? 'It is the default.' : `To select it, run 'env-cli context use ${shellWord(name)}'.`;
  await printMessage(io, `Context ${name} was created. ${next}`);
}

/** Changes only the trusted CAs. The addresses stay, so an invitation cannot send an existing login to another server. */
async function takeNewAuthority(
  io: Io,
  { name, file }: { readonly name: string; readonly file: string },
  flags: JoinFlags,
): Promise<void> {
  const { endpoint = '' } = findContext(readContexts(io.env), name);
  refuseOtherConnection(io, flags);
  const invitation = parseInvitation(await readText(io, file, inputLimits.invitation), inputName(file));
  if (invitation.ca === '')
    throw refusedError(
      `the invitation has no CA, because its address has a public certificate. Nothing was changed. Run 'env-cli context delete ${shellWord(name)}', and join again`,
    );
  const invited = invitation.endpoint.split(',');
  if (!endpoint.split(',').some((address) => invited.includes(address.trim())))
    throw refusedError(
      `the context ${name} has no address of the invitation. Nothing was changed. To find the context of this cluster, run 'env-cli context list'`,
    );
  for (const line of summaryOf(invitation)) await printMessage(io, line);
  if (flags.yes !== true) await confirm(io, 'A server with a certificate of these CAs receives your token. Do you trust them?');
  replaceContextFiles(io.env, name, { ca: invitation.ca });
  await printMessage(io, `The context ${name} now trusts the CAs of the invitation.`);
}

async function loginTo(invocation: Invocation, invitation: Invitation, flags: JoinFlags): Promise<void> {
  const { endpoint, namespace } = invitation;
  const { timeoutMs, connectTimeoutMs } = invocation.settings;
  const folder = mkdtempSync(resolve(tmpdir(), 'env-cli-join-'));
  try {
    const ca = resolve(folder, 'ca.pem');
    writePrivateFile(ca, invitation.ca);
    // Without variables, the settings contain nothing of another context.
    const invited = {
      ...invocation,
      settings: {
        ...readOwnSettings({ endpoint, namespace, ...(invitation.ca !== '' && { ca }) }, {}),
        timeoutMs,
        connectTimeoutMs,
      },
    };
    const options = await withClient(invited, (client) => client.identities.loginOptions(), { credentials: null });
    const option = options.find(({ issuer }) => issuer === invitation.issuer);
    if (option?.url !== invitation.issuerUrl || option.clientId !== invitation.clientId)
      throw refusedError('the cluster does not have the issuer of the invitation. Nothing was changed. Ask for a new invitation');
    await loginWith(invited, option, flags);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The next command would combine such a variable with the new context, and could send the token of another cluster to it. */
function refuseOtherConnection({ env }: Io, flags: Flags): void {
  const flag = (['endpoint', 'namespace', 'context', 'regionContexts', ...fileOptionNames] as const).find(
    (option) => flags[option] !== undefined,
  );
  if (flag !== undefined) throw usageError(`the invitation describes the connection. Omit ${longFlagOf(flag)}`);
  const [variable] = overridingVariables(env);
  if (variable !== undefined)
    throw refusedError(`${variable} is set, and would count more than the new context. Nothing was changed. Unset it`);
}

/** Contexts with the same endpoint share a login. With another CA, its token could reach another server. */
function refuseKnownEndpoint({ env }: Io, { endpoint, ca }: Invitation): void {
  for (const [name, context] of Object.entries(readContexts(env).contexts)) {
    if (context.endpoint === endpoint && (context.ca === undefined ? ca !== '' : ca === '' || !containsAll(context.ca, ca))) {
      throw refusedError(
        `the context ${name} has the address of the invitation, but not its CA. Nothing was changed. If your administrator confirms the new CA, run 'env-cli join ${shellWord(name)} FILE --new-ca'`,
      );
    }
  }
  if (Object.hasOwn(readLogins(env), endpoint))
    throw refusedError(
      `you already have a login to this address. Nothing was changed. To replace it, run 'env-cli logout --endpoint ${shellWord(endpoint)}' first`,
    );
}

/** False also if the file cannot be read. */
function containsAll(caFile: string, pem: string): boolean {
  const trusted = certificatesIn(readContextFile(caFile));
  return certificatesIn(pem).every(({ raw }) => trusted.some((each) => each.raw.equals(raw)));
}

/** Compares only the client, because one issuer can have several spellings of its address. */
function sharedClientWarnings({ env }: Io, { clientId }: Invitation): readonly string[] {
  return Object.entries(readLogins(env))
    .filter(([, login]) => login.clientId === clientId)
    .map(
      ([endpoint, { url }]) =>
        `Warning: your login to ${endpoint} uses this client at ${url}. If the issuer is the same, the new cluster can act as you there.`,
    );
}
