/** The causes that the status of a mirror names. */

export interface MirrorErrors {
  /** The error of a pending delivery, or empty. Deliveries to a target that is down stay pending, and do not count as failed. */
  readonly retryError: string;
  /** The number of failed attempts of that delivery. */
  readonly retryAttempts: number;
  /** The first delivery that has failed permanently, as `ENVIRONMENT: ERROR`, or empty. */
  readonly failure: string;
  /** The error of the last scan, or empty. Only a scan shows that the token of an idle mirror has expired. */
  readonly scanError: string;
}

interface Delivery {
  readonly environment: string;
  readonly error: string;
  readonly attempts: number;
  readonly pendingRevision: number | bigint;
  readonly nextAttemptTime?: object | null | undefined;
}

/** `deliveries` are those in a state of error. */
export function mirrorErrorsIn(
  { pendingCount, paused }: { readonly pendingCount: number | bigint; readonly paused: boolean },
  deliveries: readonly Delivery[],
  scanError: string,
): MirrorErrors {
  const erring = deliveries.filter(({ error }) => error !== '');
  const failed = erring.find(({ pendingRevision, nextAttemptTime }) => pendingRevision > 0 && !nextAttemptTime);
  const retried = erring.find(({ nextAttemptTime }) => nextAttemptTime) ?? erring.find(({ attempts }) => attempts > 0);
  return {
    retryError: pendingCount > 0 && !paused ? (retried?.error ?? '') : '',
    retryAttempts: retried?.attempts ?? 0,
    failure: failed === undefined ? '' : `${failed.environment}: ${failed.error}`,
    scanError,
  };
}
