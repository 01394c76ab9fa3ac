import type { LimitName } from '../limits/cluster-limits.ts';

/**
 * | code | `source` | `detail` |
 * |---|---|---|
 * | `link-not-granted`, `link-crosses-placement`, `source-in-use`, `source-unprotected` | the source | the variable to take, or empty for a parent |
 * | `reference-missing` | the environment that lacks the variable | the missing variable |
 * | `link-cycle` | the environment that is reached again | its variable, or empty for a parent |
 * | `link-limit` | empty | the name of the limit, a space, and its value |
 * | `schema-violation` | the policy | a JSON array of `SchemaViolation` |
 */
export type LinkFailureCode =
  | 'link-not-granted'
  | 'link-crosses-placement'
  | 'source-in-use'
  | 'source-unprotected'
  | 'reference-missing'
  | 'link-cycle'
  | 'link-limit'
  | 'schema-violation';

/** Why an environment cannot get a new content. The state stores it, so it contains no sentences, which could differ between versions. */
export interface LinkFailure<Code extends LinkFailureCode = LinkFailureCode> {
  readonly code: Code;
  readonly environment: string;
  /** Empty if the failure is about the whole environment. */
  readonly variable: string;
  readonly source: string;
  readonly detail: string;
  /** The write does not name the environment, which can therefore be frozen. */
  readonly isDependent: boolean;
}

export type LinkRefusal = { readonly [Code in LinkFailureCode]: LinkFailure<Code> }[LinkFailureCode];

type Cause = Pick<LinkFailure, 'code' | 'variable' | 'source' | 'detail'>;

/** Ends the resolution of one environment. */
export class Unresolved extends Error {
  override readonly name = 'Unresolved';
  readonly failure: Cause;

  constructor(failure: Cause) {
    super(failure.code);
    this.failure = failure;
  }

  static above(limit: LimitName, max: number, variable = ''): Unresolved {
    return new Unresolved({ code: 'link-limit', variable, source: '', detail: `${limit} ${max}` });
  }
}
