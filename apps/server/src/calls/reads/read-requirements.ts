import type { Federation, Mark } from '@env-cli/regions';
import { Consistency, type ReadOptions } from '@env-cli/wire';

import type { ReadNeed } from '../../member/member.ts';
import { needOfToken, noMarks } from '../cursors/read-token.ts';
import type { TokenIssuer } from '../cursors/token-format.ts';
import { invalid } from '../errors/refusal.ts';
import { milliseconds } from '../requests/duration.ts';
import { natural } from '../requests/integers.ts';
import { type ValueView, viewOf } from '../responses/environment-writer.ts';

/** The validated options of a read. */
export interface ReadRequirements {
  readonly freshness: ReadNeed['freshness'];
  /** The lowest applied index that is sufficient. 0 if the request has no token. */
  readonly appliedIndex: number;
  /** The states of other regions that the token names. */
  readonly marks: readonly Mark[];
  /** The revision to read. 0 for the newest one. */
  readonly revision: number;
  readonly view: ValueView;
}

/** The consistency of reads that do not specify one. */
export type DefaultConsistency = 'strong' | 'eventual';

const field = 'options';

/** Validates the options of a read. */
export function requirementsOf(
  options: ReadOptions | undefined,
  issuer: TokenIssuer,
  defaultLevel: DefaultConsistency,
  federation: Federation | null,
): ReadRequirements {
  if (options === undefined) {
    return {
      freshness: { kind: defaultLevel === 'strong' ? 'strong' : 'any' },
      appliedIndex: 0,
      marks: noMarks,
      revision: 0,
      view: 'masked',
    };
  }
  const freshness = freshnessOf(options, defaultLevel);
  const need = options.token === '' ? null : needOfToken(issuer, federation, options.token, `${field}.token`);
  return {
    freshness,
    appliedIndex: need?.appliedIndex ?? 0,
    marks: need?.marks ?? noMarks,
    revision: natural(options.revision, `${field}.revision`),
    view: viewOf(options.view, `${field}.view`),
  };
}

function freshnessOf({ consistency, maxLag }: ReadOptions, defaultLevel: DefaultConsistency): ReadNeed['freshness'] {
  const level =
    consistency === Consistency.UNSPECIFIED
      ? defaultLevel === 'strong'
        ? Consistency.STRONG
        : Consistency.EVENTUAL
      : consistency;
  if (maxLag !== undefined && level !== Consistency.EVENTUAL)
    throw invalid(`${field}.max_lag`, 'is allowed only with CONSISTENCY_EVENTUAL');
  switch (level) {
    case Consistency.STRONG:
      return { kind: 'strong' };
    // The token is checked at every level. This level has no other requirement.
    case Consistency.READ_YOUR_WRITES:
      return { kind: 'any' };
    case Consistency.EVENTUAL:
      return maxLag === undefined
        ? { kind: 'any' }
        : { kind: 'fresh-within', maxLagMs: milliseconds(maxLag, `${field}.max_lag`) };
    default:
      throw invalid(`${field}.consistency`, 'must be CONSISTENCY_STRONG, CONSISTENCY_READ_YOUR_WRITES or CONSISTENCY_EVENTUAL');
  }
}
