import { isEnded, readMirrorOwner } from '@env-cli/access';
import { requestsAfter } from '@env-cli/environments';
import { readMirrors } from '@env-cli/mirroring';
import { shellWord } from '@env-cli/support';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { scopeText } from '../../access/edit-rights.ts';
import { placeOfService, tokensOf } from '../../access/token-rights.ts';
import { canSee } from '../../mirrors/rights/mirror-rights.ts';
import { commandOf, listed } from '../previews/warning.ts';

const note = (what: string, names: readonly string[]): string[] => (names.length === 0 ? [] : [`${what}: ${listed(names)}.`]);

/** Sentences about what an author has besides changes of environments. They name only what the caller could list anyway. */
export function notesAboutAuthor({ tables, rights }: Snapshot, namespace: string, principal: string): string[] {
  const nowMs = Date.now();
  const seesAll = !rights.isLimited || rights.granted.allowsCluster('audit');
  const grants = rights.rules
    .grantsAt(nowMs)
    .filter((grant) => [grant.subject, grant.givenBy].includes(principal) && !isEnded(grant, nowMs))
    .filter((grant) => seesAll || rights.granted.allowsScope('grant', grant))
    .map((grant) => `${grant.role} for ${scopeText(grant)} to ${grant.subject}`);
  const tokens = [...tokensOf(tables, 'service:*')]
    .filter(({ service, madeBy, untilMs }) => [`service:${service}`, madeBy].includes(principal) && untilMs > nowMs)
    .filter((token) => rights.allows('grant', placeOfService(token)))
    .map(({ id, service }) => `${id} of service:${service}`);
  const mirrors = readMirrors(tables, namespace)
    .filter(
      (mirror) => canSee(rights, mirror) && readMirrorOwner(tables, { namespace, mirror: mirror.definition.name }) === principal,
    )
    .map(({ definition }) => definition.name);
  const requests = [...requestsAfter(tables, 'open')]
    .filter((request) => request.namespace === namespace && request.author.principal === principal)
    .filter(({ targets }) => targets.every(({ environment }) => rights.allows('read', { namespace, name: environment })))
    .map(({ number }) => String(number));
  const removal = `If the author must lose its access, run 'env-cli access remove ${shellWord(principal)} --and-made'.`;
  return [
    ...note(`The grants that ${principal} has or has given stay`, grants),
    ...note(`The tokens that ${principal} has or has created stay`, tokens),
    ...(grants.length + tokens.length > 0 ? [removal] : []),
    ...note(`The mirrors that ${principal} has defined stay`, mirrors),
    ...note(`The open requests of ${principal} can still run`, requests),
    ...(requests.length > 0 ? [`To stop one, run '${commandOf(namespace, ['request', 'close', requests[0]!])}'.`] : []),
    ...(seesAll ? [] : ['You see only the environments, grants and tokens that your rights cover, so the plan can lack some.']),
  ];
}
