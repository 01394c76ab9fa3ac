import { isIP } from 'node:net';

import type { IssuerDefinition } from '@env-cli/client';
import { entraHosts, issuerAdvice } from '@env-cli/identity';

import { type Invocation, withClient } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';

/** Host names that usually exist only within a Kubernetes cluster or a private network. */
const privateHostPattern = /^[^.]+$|^kubernetes\.default$|\.(svc|local|internal)$/;

/** Says that no client can use a token yet. Never throws, because the change before it has succeeded. */
export async function noteIfCertificateRequired(invocation: Invocation): Promise<void> {
  // A caller without a certificate shows that members accept tokens.
  if (invocation.settings.tls?.certFile === undefined) return;
  const isRequired = await withClient(
    invocation,
    // The port for a proxy never asks for a certificate.
    async ({ identities }) => (await identities.isCertificateRequired()) && (await identities.httpPort()).proxyUrl === undefined,
  ).catch(() => false);
  if (!isRequired) return;
  await printMessage(
    invocation.io,
    'The members require client certificates, so no client can connect with a token alone. Start them with --client-certificates optional.',
  );
}

/** Warnings about settings that work at first and fail later. */
export function issuerNotes(issuer: IssuerDefinition): readonly string[] {
  const { url, keys, clientId, subjects, scopes, requiredClaims, tokenAgeMaxSeconds: tokenAgeMaxS } = issuer;
  const host = URL.canParse(url) ? new URL(url).hostname : '';
  const isPublic = isIP(host) === 0 && !privateHostPattern.test(host);
  const usesEmail = subjects.some((template) => template.includes('{email}'));
  return [
    keys !== '' &&
      isPublic &&
      `The cluster never updates the keys of --keys, and refuses all tokens when the issuer changes its key, as EKS does every seven days. If the members can reach ${host}, omit --keys.`,
    clientId !== '' && usesEmail && !scopes.includes('email') && 'Most issuers send the claim email only with --scope email.',
    usesEmail &&
      entraHosts.has(host) &&
      !requiredClaims.some(({ claim }) => claim === 'email_verified') &&
      "Microsoft Entra does not confirm e-mail addresses, so a user who can choose an address gets its grants. Prefer --subject '{oid}'.",
    ...issuerAdvice({ ...issuer, tokenAgeMaxS }).map(({ description, command }) => `${description}\n  $ ${command}`),
  ].filter((note) => note !== false);
}
