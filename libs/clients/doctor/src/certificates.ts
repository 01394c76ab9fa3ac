import { shellWord } from '@env-cli/support';

import type { ClientCertificate, Facts, MemberDetails } from './facts.ts';
import { type Check, dayMs, type Finding, formatDay, formatMinute, notChecked, warning } from './finding.ts';
import { reportedBy } from './member-warnings.ts';
import { detailsOf, seenStatuses } from './seen-members.ts';

/** As for the certificates of the members. */
export const certificateNoticeDays = 30;

export function* certificates(facts: Facts): Check {
  const statuses = yield* seenStatuses(facts);
  const details = detailsOf(statuses);
  yield* reportedBy(facts, 'certificate-');
  yield* reportedBy(facts, 'ca-');
  yield* ofClients(facts, details);
  const ends = statuses.flatMap(({ health }) => health?.certificates.map(({ endTime }) => endTime) ?? []);
  const [first] = ends.toSorted((a, b) => a.getTime() - b.getTime());
  if (first === undefined) return 'The members use none.';
  // A member forgets its clients at a restart.
  const since = details.flatMap(({ clientsSinceTime }) => clientsSinceTime ?? []).toSorted((a, b) => a.getTime() - b.getTime());
  const clients = since.length === 0 ? '' : ` Clients are known since ${formatMinute(since.at(-1)!)}.`;
  return `The first one ends on ${formatDay(first)}.${clients}`;
}

function* ofClients({ now, identity }: Facts, details: readonly MemberDetails[]): Generator<Finding> {
  const all = details.flatMap(({ clientCertificates }) => clientCertificates);
  const isEnding = ({ endTime }: ClientCertificate): boolean =>
    endTime.getTime() - now.getTime() <= certificateNoticeDays * dayMs;
  // Two programs can have the same name, so an open connection counts even beside a successor.
  const isReplaced = ({ principal, connected, lastUseTime }: ClientCertificate): boolean =>
    !connected && all.some((other) => other.principal === principal && !isEnding(other) && other.lastUseTime >= lastUseTime);
  // The check `identity` reports it.
  const isOwn = ({ principal, endTime }: ClientCertificate): boolean =>
    principal === identity.value?.principal && endTime.getTime() === identity.value.expireTime?.getTime();
  const ending = all.filter((each) => isEnding(each) && !isReplaced(each) && !isOwn(each));
  const named = new Set<string>();
  for (const { principal, endTime } of ending.toSorted((a, b) => a.endTime.getTime() - b.endTime.getTime())) {
    if (named.has(principal)) continue;
    named.add(principal);
    const verb = endTime < now ? 'ended' : 'ends';
    yield warning(
      `client-certificate-${verb}`,
      `The certificate with which ${principal} connects ${verb} on ${formatDay(endTime)}. If it still needs access, give it a new one.`,
      `env-cli certs user ${shellWord(principal)} --renew --directory FOLDER/certs`,
    );
  }
  if (details.some(({ clientCertificatesOmitted }) => clientCertificatesOmitted))
    yield notChecked('clients-omitted', 'Further certificates of clients end soon. Renew these first.', 'env-cli doctor');
}
