import type { ClusterReason } from '@env-cli/wire';

import type { ApiRefusal, ApiRefusalCode } from './refusal.ts';

/** How the API reports one kind of refusal. */
export interface RefusalRow<R> {
  /** The reason that clients branch on. Its status and its next step are in the table of `@env-cli/wire`. */
  readonly reason: ClusterReason;
  /** What is wrong, and where. Never contains the value of a variable. */
  readonly problem: (refusal: R) => string;
  /** `problem` ends with a next step that is more specific than that of the reason. */
  readonly namesNextStep?: true | ((refusal: R) => boolean);
  /** `ErrorInfo.metadata`, for programs. */
  readonly metadata?: (refusal: R) => Readonly<Record<string, string | number | boolean>>;
  /** The invalid field of the request. */
  readonly field?: (refusal: R) => { readonly field: string; readonly description: string };
  /** The condition that does not hold. */
  readonly precondition?: (refusal: R) => { readonly type: string; readonly subject: string; readonly description: string };
  /** How long a client should wait before it tries again, if another attempt can succeed. */
  readonly retryAfterMs?: number | ((refusal: R) => number);
}

export type Rows = { readonly [Code in ApiRefusalCode]: RefusalRow<Extract<ApiRefusal, { code: Code }>> };
