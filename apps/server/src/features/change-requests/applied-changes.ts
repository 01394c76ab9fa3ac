import { fromBinary } from '@bufbuild/protobuf';
import { type ChangeReader, readChangesAfter, toRevision } from '@env-cli/keyspace';
import { type Change, ChangeSchema, ProtoWriter } from '@env-cli/wire';

import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { writeChange } from '../../calls/responses/change-writer.ts';
import type { ValueView } from '../../calls/responses/environment-writer.ts';
import { responseBytesMax } from '../environments/response-parts.ts';

/** The changes of a revision that the caller can read, as the history shows them. Those that do not fit lack their variables. */
export function appliedChangesOf(
  snapshot: Snapshot,
  view: ValueView,
  revision: number,
  inOrder: (changes: readonly ChangeReader[]) => readonly ChangeReader[],
): Change[] {
  const { tables, progress, rights, secrets, reveals, laterSecrets } = snapshot;
  if (revision <= progress.floor) return [];
  // A batch never splits a revision.
  const { changes } = readChangesAfter(tables, toRevision(revision - 1), toRevision(revision), { rowsMax: 1, bytesMax: 1 });
  const writer = new ProtoWriter(4 * 1024);
  const encoded = (change: ChangeReader, namesOnly: boolean): Uint8Array => {
    writeChange(writer, change, {
      view: rights.allows('reveal', change) ? view : 'concealed',
      secrets,
      reveals,
      laterSecretsAt: (at) => snapshot.laterSecretsOf(change, at),
      redacted: laterSecrets.redacted,
      left: false,
      namesOnly,
    });
    return writer.take();
  };
  let bytes = 0;
  return inOrder(changes.filter((change) => change.revision === revision && rights.allows('read', change))).map((change) => {
    const whole = encoded(change, bytes > responseBytesMax);
    const fits = bytes === 0 || bytes + whole.length <= responseBytesMax;
    bytes += whole.length;
    return fromBinary(ChangeSchema, fits ? whole : encoded(change, true));
  });
}
