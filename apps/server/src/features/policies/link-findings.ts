import {
  deliveryFactsOf,
  hasLinks,
  isInScope,
  isMarkedFrozen,
  type LinkFailure,
  linkLists,
  readFrozen,
  readLinkList,
  readSources,
} from '@env-cli/environments';
import type { EnvironmentReader, ReadTables } from '@env-cli/keyspace';
import { shellWord } from '@env-cli/support';
import { type Finding, FindingKind } from '@env-cli/wire';

import { problemOfFailure } from '../../calls/errors/link-problems.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { seesDependents } from '../../calls/rights/shown-refusal.ts';

type LinkFinding = Pick<Finding, 'variable' | 'kind' | 'problem'>;

/** Frozen environments that one check searches for hidden dependents. */
const searchedMax = 2_000;
const sourcesShownMax = 100;
const dependentsShownMax = 5;

/** Why an environment is frozen, or null. */
export function frozenFinding(tables: ReadTables, namespace: string, name: string): LinkFinding | null {
  const failure = readFrozen(tables, namespace, name);
  if (failure === null) return null;
  // A deleted source can exist again, without its link grants.
  const code = failure.code === 'source-in-use' ? 'link-not-granted' : failure.code;
  const next = code === 'link-not-granted' ? `. ${grantAdvice(namespace, failure)}` : '';
  return { variable: failure.variable, kind: FindingKind.FROZEN, problem: problemOfFailure({ ...failure, code }) + next };
}

/** Covers both causes, because a reader of the dependent must not learn whether the source exists. */
function grantAdvice(namespace: string, { environment, source, detail }: LinkFailure): string {
  const options = [...(detail === '' ? [] : ['--only', detail]), ...(namespace === 'default' ? [] : ['--namespace', namespace])];
  const command = `env-cli link grant ${[source, environment, ...options].map(shellWord).join(' ')}`;
  return `If ${source} was deleted, first restore it with 'env-cli rollback'. A maintainer of ${source} can run '${command}'`;
}

/** Why an environment can lack the present values of its sources, or null. */
export function linkFinding(tables: ReadTables, { namespace, name, properties }: EnvironmentReader): LinkFinding | null {
  if (!hasLinks(properties)) return null;
  const frozen = frozenFinding(tables, namespace, name);
  if (frozen !== null) return frozen;
  if (deliveryFactsOf(tables, null).linkStateOf(namespace, name, Infinity) === 'pending')
    return { variable: '', kind: FindingKind.PENDING, problem: 'is not resolved yet after a change of a source or a placement' };
  if (!isMarkedFrozen(properties)) return null;
  return { variable: '', kind: FindingKind.FROZEN, problem: 'does not follow its sources; a check at its home shows the cause' };
}

/** One finding for each source in a scope that the caller can read, if it has frozen dependents that the caller cannot read. */
export function hiddenDependentFindings(
  { tables, rights }: Snapshot,
  namespace: string,
  scope: string,
): Pick<Finding, 'environment' | 'kind' | 'problem'>[] {
  if (rights.rangesOf('read', { namespace, name: '' }).some(({ names }) => names === '')) return [];
  const frozen = readLinkList(tables, linkLists.frozen(namespace), '', searchedMax + 1);
  const reads = (name: string): boolean => rights.allows('read', { namespace, name });
  const links = frozen
    .filter((name) => !reads(name))
    .flatMap((name) => readSources(tables, namespace, name).map((source) => ({ source, name })));
  const kind = FindingKind.FROZEN_DEPENDENT;
  const findings = [...Map.groupBy(links, ({ source }) => source)]
    .filter(([source]) => reads(source) && isInScope(scope, source))
    .slice(0, sourcesShownMax)
    .map(([environment, dependents]) => {
      const count = `has ${dependents.length} frozen dependent${dependents.length === 1 ? '' : 's'} that you cannot read`;
      const names = dependents.slice(0, dependentsShownMax).map(({ name }) => name);
      const list = `: ${names.join(', ')}${dependents.length > names.length ? ', …' : ''}`;
      return { environment, kind, problem: count + (seesDependents(rights, { namespace, name: environment }) ? list : '') };
    });
  if (frozen.length > searchedMax)
    findings.push({
      environment: '',
      kind,
      problem: `more than ${searchedMax} environments are frozen, so this list is incomplete`,
    });
  return findings;
}
