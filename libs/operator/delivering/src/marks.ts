import { hashOf, type StoredEnvironment } from './content.ts';

/** The labels of an environment that an object declares. */
export const marks = {
  /** The uid of the namespace `kube-system`. */
  cluster: 'kubernetes/cluster',
  namespace: 'kubernetes/namespace',
  object: 'kubernetes/object',
  /** A hash of the name of the environment. `env-cli copy` copies labels, but a copy belongs to no object. */
  environment: 'kubernetes/environment',
  withdrawal: 'kubernetes/withdrawal',
  /** The uid of the CRD. Objects that vanish together with their CRD were not withdrawn. */
  definition: 'kubernetes/definition',
  /** The last version up to which the object made all writes. Unlike the history, a label survives a compaction. */
  version: 'kubernetes/version',
  /** The revision of the creation. `env-cli rollback` restores the labels of a deleted environment, and its version starts again at 1. */
  created: 'kubernetes/created',
} as const;

/** An object by its name, because its uid changes if GitOps creates it again. */
export interface Declarer {
  readonly cluster: string;
  readonly namespace: string;
  readonly name: string;
}

export function declarerOf({ name: environment, labels }: StoredEnvironment): Declarer | null {
  if (labels[marks.environment] !== hashOf([environment])) return null;
  const name = labels[marks.object];
  return name === undefined ? null : { cluster: labels[marks.cluster] ?? '', namespace: labels[marks.namespace] ?? '', name };
}

/** Whether an object created the environment and made all of its changes, except inherited ones. */
export function hasOneAuthor(environment: StoredEnvironment): boolean {
  const { labels, version, ownVersion = version, createRevision } = environment;
  const isRestored = marks.created in labels && labels[marks.created] !== String(createRevision);
  return declarerOf(environment) !== null && labels[marks.version] === String(ownVersion) && !isRestored;
}

const descriptionStart = 'Declared in Kubernetes by ';

/** Records whose rights a withdrawal needs. A principal does not fit into a label. */
export function descriptionFor(principal: string): string {
  return descriptionStart + principal;
}

export function principalIn(description: string): string | null {
  return (description.startsWith(descriptionStart) && description.slice(descriptionStart.length)) || null;
}

/** The rule that replaces grants while access control is not on. */
export function isBelowNamespace(environment: string, namespace: string): boolean {
  return environment.startsWith(`${namespace}/`);
}
