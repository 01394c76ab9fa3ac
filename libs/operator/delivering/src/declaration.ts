import { isCredential, isPublicName } from '@env-cli/editing';

import { hashOf, type StoredEnvironment, type Strings } from './content.ts';
import { type DeclaredLinks, foreignGrantOf, type LinkChanges, linkChanges, type LinkRecord } from './declared-links.ts';
import { type DeclaredValues, type VariableChanges, variableChanges, type VariableRecord } from './declared-variables.ts';
import { fails, type Finding, holds, listed } from './finding.ts';
import { type Declarer, declarerOf, descriptionFor, hasOneAuthor, marks } from './marks.ts';

/** What an object declares. Without values, links and providers, it ends its earlier declaration. */
export interface Declaration extends DeclaredLinks {
  readonly declarer: Declarer;
  readonly environment: string;
  readonly generation: number;
  readonly values: DeclaredValues;
  readonly providers: readonly string[];
  readonly drift: 'report' | 'overwrite';
  /** The uid of the CRD for `withdrawal: delete`, otherwise null. */
  readonly definition: string | null;
  /** The principal of the ServiceAccount. Null while access control is not on. */
  readonly principal: string | null;
  /** The keys that the object has delivered to its Secret. */
  readonly deliveredKeys: readonly string[];
}

/** `status.declared`: the declaration that was last carried out. */
export interface DeclarationRecord extends LinkRecord {
  /** The cluster id and the name of the environment. Revisions have no meaning in another place. */
  readonly place: string;
  readonly generation: number;
  readonly providers: readonly string[];
  readonly variables: readonly VariableRecord[];
}

export interface DeclarationWrite extends VariableChanges {
  readonly links: LinkChanges;
  readonly labels: Strings;
  readonly removedLabels: readonly string[];
  /** Null if it stays. */
  readonly description: string | null;
}

export type DeclarationPlan =
  | { readonly kind: 'refused'; readonly finding: Finding }
  | { readonly kind: 'equal'; readonly drifted: readonly string[] }
  | ({ readonly kind: 'write' } & DeclarationWrite);

/** Decides the next write that brings a declaration into the cluster. */
export function planDeclaration(
  declaration: Declaration,
  environment: StoredEnvironment | null,
  record: DeclarationRecord | null,
  temporary: readonly string[] = [],
): DeclarationPlan {
  const { declarer, values, providers, principal, parents = [], linkGrants = [] } = declaration;
  const current = environment?.labels ?? {};
  const finding =
    conflictOf(declarer, environment && declarerOf(environment)) ??
    (principal === null ? foreignGrantOf(declaration, declarer.namespace) : null);
  if (finding) return { kind: 'refused', finding };

  const overwrite = declaration.drift === 'overwrite' || record?.generation !== declaration.generation;
  const changes = variableChanges(
    { values, stored: environment?.variables ?? [], records: record?.variables ?? [], temporary },
    overwrite,
  );
  const unintended = markConflictOf(changes, environment);
  if (unintended) return { kind: 'refused', finding: unintended };
  const links = linkChanges({ declared: declaration, stored: environment?.links, record }, overwrite);
  const drifted = [...links.drifted, ...changes.drifted];
  const ends = values.size + providers.length + parents.length + linkGrants.length === 0;
  // The deletion of the environment is drift too.
  if (environment === null && (ends || !overwrite)) return { kind: 'equal', drifted };
  const loss = environment === null && lossOf(declaration);
  if (loss) return { kind: 'refused', finding: loss };

  const wanted = ends ? {} : labelsOf(declaration);
  const labels = Object.fromEntries(Object.entries(wanted).filter(([key, value]) => current[key] !== value));
  const removable = [...(ends ? Object.values(marks) : [marks.definition]), ...(record?.providers.map(mirrorLabel) ?? [])];
  const removedLabels = removable.filter((key) => key in current && !(key in wanted));
  const isOnlyAuthor = !ends && (environment === null || hasOneAuthor(environment));
  const text = isOnlyAuthor && principal !== null ? descriptionFor(principal) : null;
  const description = text === environment?.description ? null : text;
  const count = changes.set.size + changes.unset.length + Object.keys(labels).length + removedLabels.length;
  // The first write cannot know its revision. Only a withdrawal needs it, so other objects record it with their next change.
  const lacksCreation = isOnlyAuthor && environment !== null && !(marks.created in current);
  // The label follows inherited changes, because the history that proves them can be compacted before the withdrawal.
  const lacksVersion = isOnlyAuthor && environment?.ownVersion !== undefined;
  const keepsLinks = links.parents === null && links.give.length + links.revoke.length === 0;
  if (count === 0 && keepsLinks && description === null && !((lacksCreation || lacksVersion) && declaration.definition !== null))
    return { kind: 'equal', drifted };

  if (lacksCreation) labels[marks.created] = String(environment.createRevision);
  if (isOnlyAuthor) labels[marks.version] = String((environment?.version ?? 0) + 1);
  // A copy could otherwise reach the version in its copied label.
  else if (!ends && marks.version in current) removedLabels.push(marks.version);
  return { kind: 'write', ...changes, drifted, links, labels, removedLabels, description };
}

export function driftFinding(drifted: readonly string[]): Finding {
  if (drifted.length === 0) return fails('InSync', 'No declared variable differs in the cluster.');
  return holds(
    'ChangedInCluster',
    `Changed in the cluster: ${listed(drifted)}. Update the object, or set spec.drift to overwrite.`,
  );
}

function conflictOf(own: Declarer, found: Declarer | null): Finding | null {
  if (found === null || (found.cluster === own.cluster && found.namespace === own.namespace && found.name === own.name))
    return null;
  const where = found.cluster === own.cluster ? '' : ` in the Kubernetes cluster ${found.cluster}`;
  return fails(
    'DeclaredElsewhere',
    `The object ${found.namespace}/${found.name}${where} declares this environment. If that object is gone, remove the label ${marks.object} from the environment.`,
  );
}

function markConflictOf({ set }: VariableChanges, environment: StoredEnvironment | null): Finding | null {
  const stored = new Map(environment?.variables.map((variable) => [variable.name, variable]));
  const undeclared = [...set].filter(([, value]) => !('keepValue' in value) && !value.isDeclared);
  const unmarked = undeclared.flatMap(([name, value]) => {
    const variable = stored.get(name);
    const isPlain = 'template' in value || ('secret' in value && !value.secret);
    return isPlain && (variable?.template ?? variable)?.secret ? name : [];
  });
  if (unmarked.length > 0)
    return fails(
      'VariableIsSecret',
      `The object has a plain value for a secret of the cluster: ${listed(unmarked)}. Seal the value, or use valueFrom. To remove the mark, add 'secret: false'.`,
    );
  const exposed = undeclared.flatMap(([name, value]) =>
    isPublicName(name) && ('generate' in value || ('value' in value && !value.secret && isCredential(name, value.value)))
      ? name
      : [],
  );
  if (exposed.length === 0) return null;
  return fails(
    'Refused',
    `Build tools would put a secret into the code that browsers get: ${listed(exposed)}. Use another name, or declare the field 'secret'.`,
  );
}

/** After the loss of an environment or a whole cluster, the Secret can have the last copy of a value. */
function lossOf({ environment, values, deliveredKeys }: Declaration): Finding | null {
  const lost = deliveredKeys.filter((key) => {
    const value = values.get(key);
    return !value || 'generate' in value;
  });
  if (lost.length === 0) return null;
  return fails(
    'EnvironmentMissing',
    `The cluster has no environment ${environment}, and a new one would remove ${listed(lost)} from the Secret. Restore or create it, or delete the Secret.`,
  );
}

function labelsOf({ declarer, environment, definition, providers }: Declaration): Strings {
  return {
    [marks.cluster]: declarer.cluster,
    [marks.namespace]: declarer.namespace,
    [marks.object]: declarer.name,
    [marks.environment]: hashOf([environment]),
    [marks.withdrawal]: definition === null ? 'leave' : 'delete',
    ...(definition !== null && { [marks.definition]: definition }),
    ...Object.fromEntries(providers.map((provider) => [mirrorLabel(provider), 'true'])),
  };
}

function mirrorLabel(provider: string): string {
  return `mirror/${provider}`;
}
