import { metaKeys, type ReadTables, type Revision, type StateTransaction } from '@env-cli/keyspace';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import type { RedactBody } from '../commands/command.ts';
import type { CommandResult } from '../results/command-result.ts';
import { refusalAt, violation } from '../validation/violation.ts';

/** Hides the values that a variable had before `revision`, except the one that it had at this revision. */
export interface Redaction {
  readonly namespace: string;
  readonly environment: string;
  readonly variable: string;
  readonly revision: Revision;
}

/** Each read of the past decodes all redactions. */
const redactionsMax = 1_000;
const format = 1;

export function readRedactions(tables: ReadTables): readonly Redaction[] {
  const bytes = tables.get('meta', metaKeys.redactions);
  if (bytes === undefined) return [];
  const reader = new ByteReader(bytes);
  if (reader.u8() !== format) throw new MalformedBytes('an unknown format of the row redactions in meta');
  return reader.list(() => ({
    namespace: reader.text(),
    environment: reader.text(),
    variable: reader.text(),
    revision: reader.varint() as Revision,
  }));
}

/** Stores a redaction, and drops those whose history is compacted. */
export function redact(
  transaction: StateTransaction,
  namespace: string,
  { environment, variable, revision }: RedactBody,
): CommandResult {
  const { floor, revision: newest } = transaction.progress;
  if (revision > newest) return { kind: 'refused', refusal: { code: 'future-revision', asked: revision, newest } };
  const stored = readRedactions(transaction.tables);
  const earlier = stored.find(
    (each) => each.namespace === namespace && each.environment === environment && each.variable === variable,
  );
  if (revision <= Math.max(floor, earlier?.revision ?? 0)) return { kind: 'unchanged', revision: newest };
  const all = [
    ...stored.filter((each) => each !== earlier && each.revision > floor),
    { namespace, environment, variable, revision },
  ];
  if (all.length > redactionsMax) {
    const problem = `cannot be redacted, because the cluster has ${redactionsMax} redactions. A compaction ends those up to its revision`;
    return { kind: 'refused', refusal: refusalAt('variable', violation(problem)) };
  }
  const writer = new ByteWriter().u8(format).varint(all.length);
  for (const each of all) writer.text(each.namespace).text(each.environment).text(each.variable).varint(each.revision);
  transaction.putMeta('redactions', writer.take());
  return { kind: 'applied', revision: newest };
}
