/** The environments that a grant covers. */
export interface Scope {
  /** A namespace, or {@link everyNamespace}. */
  readonly namespace: string;
  /**
   * Empty for all environments, `payments/` for all below it, `payments/prod` for one. A prefix such as `pay` is not possible,
   * because it would include `payroll`.
   */
  readonly names: string;
}

export const everyNamespace = '*';

/** All environments of the cluster. */
export const wholeCluster: Scope = { namespace: everyNamespace, names: '' };

export function isWholeCluster({ namespace, names }: Scope): boolean {
  return namespace === everyNamespace && names === '';
}
