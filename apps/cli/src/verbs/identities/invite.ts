import { usageError } from '../../errors/cli-error.ts';
import { inputLimits, readInput } from '../../formats/bounded-input.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printData, printMessage } from '../../output/io.ts';
import { formatInvitation, summaryOf } from './invitation.ts';
import { noteIfCertificateRequired } from './issuer-notes.ts';
import { type LoginFlags, selectedIssuer } from './login.ts';

/** `env-cli invite`. */
export async function invite(invocation: Invocation, flags: Pick<LoginFlags, 'issuer'>): Promise<void> {
  const { io, settings } = invocation;
  const caFile = settings.tls?.caFile;
  if (caFile === undefined) throw usageError('an invitation needs TLS. Set --ca, or use a context with a CA');
  const options = await withClient(invocation, (client) => client.identities.loginOptions());
  const { issuer, url: issuerUrl, clientId } = selectedIssuer(options, flags.issuer);
  const ca = (await readInput(io, caFile, inputLimits.credential)).toString();
  const invitation = {
    endpoint: settings.endpoint.replaceAll(' ', ''),
    namespace: settings.namespace,
    issuer,
    issuerUrl,
    clientId,
    ca,
  };
  await printData(io, formatInvitation(invitation));
  for (const line of summaryOf(invitation)) await printMessage(io, line);
  await printMessage(io, "The invitation contains no secret and gives no rights. Each person runs 'env-cli join NAME FILE'.");
  await noteIfCertificateRequired(invocation);
}
