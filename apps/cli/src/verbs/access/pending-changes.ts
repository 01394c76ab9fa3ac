import type { ChangeRequest, Client, ServiceToken, TemporaryValue } from '@env-cli/client';

import { type Io, printMessage } from '../../output/io.ts';
import { formatTime, oneLine } from '../../output/text.ts';
import { formatTargets } from '../../writing/request-text.ts';
import { principalOf } from './made-tokens.ts';

/** The search precedes the removal of a credential, which is urgent. */
const searchMsMax = 5_000;

/** The open requests and temporary values that the user can read, in all namespaces. */
export interface PendingChanges {
  readonly requests: readonly ChangeRequest[];
  readonly temporaryValues: readonly (TemporaryValue & { readonly namespace: string })[];
  /** False if a read has failed. */
  readonly isComplete: boolean;
}

/** The credentials that a command ends. */
export interface Ended {
  /** Whether all credentials of a principal end. */
  readonly isPrincipal?: (principal: string) => boolean;
  readonly tokens?: readonly ServiceToken[];
}

/** Call it before credentials end, because their requests then fail at once. It never rejects. */
export async function pendingChangesOf({ environments, requests: service }: Client): Promise<PendingChanges> {
  const found = { requests: [] as ChangeRequest[], temporaryValues: [] as PendingChanges['temporaryValues'][number][] };
  const signal = AbortSignal.timeout(searchMsMax);
  try {
    for await (const namespace of environments.namespaces({ signal })) {
      const options = { namespace, signal };
      for await (const request of service.list(options)) found.requests.push(request);
      for await (const value of service.temporaryValues(options)) found.temporaryValues.push({ ...value, namespace });
    }
    return { ...found, isComplete: true };
  } catch {
    return { ...found, isComplete: false };
  }
}

/** Whether a service has submitted a request or set a temporary value. */
export function hasChangesOfServices({ requests, temporaryValues }: PendingChanges): boolean {
  const principals = [...requests.map(({ author }) => author), ...temporaryValues.map(({ principal }) => principal)];
  return principals.some((principal) => principal.startsWith('service:'));
}

/** Sentences about what becomes of the changes of these credentials. They are true before and after their end. */
export function consequencesFor(pending: PendingChanges, { isPrincipal = () => false, tokens = [] }: Ended): string[] {
  const [ids, services] = [new Set(tokens.map(({ id }) => id)), new Set(tokens.map(principalOf))];
  const ofRequests = pending.requests.flatMap((request) => {
    const { number, namespace, author, tokenId, runTime, approvals, state } = request;
    const time = runTime === null ? '' : `, at ${formatTime(runTime)}`;
    const subject = `Request ${number} of ${author} (${formatTargets(request)}${inNamespace(namespace)}${time})`;
    if (isPrincipal(author) || ids.has(tokenId)) return `${subject} fails, and does not run.`;
    if (state === 'outdated') return [];
    if (services.has(author))
      return tokenId === ''
        ? `${subject} can still run, because its token is not known. To prevent that, run 'env-cli request close ${number}'.`
        : `${subject} stays, because it has the token ${tokenId}.`;
    const lost = approvals.map(({ principal }) => principal).filter(isPrincipal);
    return lost.length === 0 ? [] : `${subject} loses the approval of ${lost.join(', ')}. See 'env-cli request show ${number}'.`;
  });
  const ofValues = pending.temporaryValues
    .filter(({ principal }) => isPrincipal(principal) || services.has(principal))
    .map(
      ({ namespace, environment, variable, principal, endTime }) =>
        `The temporary value of ${variable} in ${environment}${inNamespace(namespace)}, set by ${principal}, stays until ${formatTime(endTime)}. To end it earlier, set another value.`,
    );
  const gap = pending.isComplete ? [] : ["Not all requests and temporary values could be read. Check 'env-cli request list'."];
  return [...ofRequests, ...ofValues, ...gap].map((line) => oneLine(line));
}

export async function printConsequences(io: Io, consequences: readonly string[]): Promise<void> {
  for (const line of consequences) await printMessage(io, line);
}

function inNamespace(namespace: string): string {
  return namespace === 'default' ? '' : `, namespace ${namespace}`;
}
