import { history, isInherited, type Redaction, storedInputsFrom, type VariableInput } from '@env-cli/environments';
import type { Revision, VariableContent } from '@env-cli/keyspace';
import { hexOf } from '@env-cli/support';

import { Refused } from '../../calls/errors/refusal.ts';
import { pageScan } from '../../calls/reads/page-work.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { keyedHash } from '../../calls/secrets/keyed-hash.ts';

/** The newest earlier values that are compared with those of requests. */
const comparedValuesMax = 10_000;
/** A shorter value is equal to that of another variable by chance. */
const distinctiveBytesMin = 8;

/**
 * Finds an open request that would show an earlier value, and publish it again: one that sets the variable, or that copies such a value to
 * another place. An outdated request counts, because it keeps its values.
 */
export class RequestedValues {
  readonly #redaction: Redaction;
  readonly #present: VariableContent | null;
  /** The hashes of the earlier values, and whether each one counts under another name. */
  readonly #earlier = new Map<string, boolean>();

  constructor(redaction: Redaction, present: VariableContent | null) {
    this.#redaction = redaction;
    this.#present = present;
  }

  /** Returns the revision at which it continues, or null at the end. */
  readHistory(snapshot: Snapshot, upTo: Revision): Revision | null {
    const { namespace, environment, variable } = this.#redaction;
    const page = history(snapshot.tables, {
      namespace,
      name: environment,
      upTo,
      rowsMax: pageScan.rowsMax,
      bytesMax: pageScan.bytesMax,
    });
    if (page.kind === 'refused') throw new Refused(page.refusal);
    const present = this.#present && hashOf(snapshot, this.#present);
    for (const change of page.changes)
      for (const { name, before } of change.variableChanges()) {
        if (name !== variable || before === null || isInherited(before, environment) || before.plainLengthBytes === 0) continue;
        const hash = hashOf(snapshot, before.variable())!;
        if (hash !== present) this.#earlier.set(hash, this.#earlier.get(hash) || before.plainLengthBytes >= distinctiveBytesMin);
      }
    return this.#earlier.size < comparedValuesMax ? page.next : null;
  }

  /** Throws `Refused`. Returns the key at which it continues, or null at the end. */
  searchRequests(snapshot: Snapshot, from: string): string | null {
    const { namespace, environment, variable } = this.#redaction;
    let bytes = 0;
    for (const row of storedInputsFrom(snapshot.tables, from)) {
      if (row.request === null) return null;
      if (bytes >= pageScan.bytesMax) return row.key;
      bytes += row.lengthBytes;
      for (const { environment: target, input } of row.inputs) {
        const isOwn = row.namespace === namespace && target === environment && input.name === variable;
        if (!isOwn && !this.#isCopy(snapshot, input)) continue;
        const obstacle = isOwn ? 'request' : 'requested-copy';
        throw new Refused({ code: 'redaction-blocked', obstacle, environment: target, variable, request: row.request });
      }
    }
    return null;
  }

  #isCopy(snapshot: Snapshot, input: VariableInput): boolean {
    const isDistinctive = this.#earlier.get(hashOf(snapshot, input) ?? '');
    return isDistinctive === true || (isDistinctive === false && input.name === this.#redaction.variable);
  }
}

function hashOf({ secrets, tables }: Snapshot, { hash, value }: Pick<VariableInput, 'hash' | 'value'>): string | null {
  if (value === null) return null;
  return hexOf(value.kind === 'sealed' && hash !== null ? hash : keyedHash(secrets.hashKeyIn(tables), value.bytes));
}
