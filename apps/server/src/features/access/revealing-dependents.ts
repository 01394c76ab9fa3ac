import type { Place, Rights } from '@env-cli/access';
import { getEnvironment, linkLists, readLinkList } from '@env-cli/environments';
import type { AccessCanIResponse } from '@env-cli/wire';

import { secretOriginsIn } from '../../calls/audit/secret-origins.ts';
import { pageScan, PageWork } from '../../calls/reads/page-work.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';

const dependentsMax = 100;
const stepsPerRange = 10;

/** The dependents in which an identity with the rights `asked` can reveal a secret of a source. */
export function revealingDependents(
  { tables, rights }: Snapshot,
  asked: Rights,
  { namespace, name: source }: Place,
): Pick<AccessCanIResponse, 'dependents' | 'hiddenDependents' | 'dependentsTruncated'> {
  const result = { dependents: [] as string[], hiddenDependents: 0, dependentsTruncated: true };
  const work = new PageWork();
  for (const { names, isPrefix } of asked.scopesOf('reveal', { namespace, name: '' })) {
    const linked = readLinkList(tables, linkLists.dependents(namespace, source) + names, '', isPrefix ? pageScan.rowsMax : 1);
    for (const name of linked.filter((each) => isPrefix || each === names)) {
      if (work.isUsedUp || result.dependents.length === dependentsMax) return result;
      const found = getEnvironment(tables, { namespace, name, revision: null });
      if (found.kind !== 'found') continue;
      work.addRow(found.environment);
      if (!secretOriginsIn(found.environment).includes(source)) continue;
      if (rights.allows('list', found.environment)) result.dependents.push(name);
      else result.hiddenDependents++;
    }
    work.steps += stepsPerRange;
    if (work.isUsedUp || linked.length === pageScan.rowsMax) return result;
  }
  return { ...result, dependentsTruncated: false };
}
