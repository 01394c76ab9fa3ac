import { differences, noLaterSecrets } from '@env-cli/environments';
import type { EnvironmentReader } from '@env-cli/keyspace';
import { decodeUtf8, equalBytes } from '@env-cli/support';
import { ProtoWriter, RegionsGetConflictResponseSchema as schema } from '@env-cli/wire';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { writeVariableChange } from '../../../calls/responses/change-writer.ts';
import { labelsOf, type ValueView } from '../../../calls/responses/environment-writer.ts';
import { writeLinks } from '../../../calls/responses/link-writer.ts';
import { responseOf } from '../../../calls/responses/response.ts';
import { plaintextOf } from '../../../calls/secrets/secrets.ts';
import { conflictMessage } from './conflict-pages.ts';
import type { LostState } from './lost-state.ts';

/** Values are omitted above this size, because two large environments exceed the 4 MiB that a client accepts. */
const valueBytesMax = 2.25 * 1024 * 1024;

/** The response to `GetConflict`. It shows as much as `Environments.Diff` shows of an earlier revision. */
export function conflictResponse(
  { header, rights, secrets, reveals }: Snapshot,
  { conflict, present, remoteHome, isLaterSecret }: LostState,
  requested: ValueView,
): Encoded {
  const { namespace, name: environment, environment: lost } = conflict;
  const place = { namespace, environment };
  const isConcealed = !rights.allows('reveal', conflict);
  const writer = new ProtoWriter();
  writer.raw(
    responseOf(schema, header, {
      conflict: conflictMessage(conflict),
      labelsBefore: labelsOf(present),
      labelsAfter: labelsOf(lost),
      ...(descriptionOf(lost) !== descriptionOf(present) && { description: descriptionOf(lost) }),
      presentExists: present !== null,
      ...(remoteHome === null && { presentRevision: BigInt(present?.modifyRevision ?? 0) }),
    }),
  );
  if (present !== null) writeLinks(writer, schema.field.linksBefore.number, present.properties);
  if (lost !== null) writeLinks(writer, schema.field.linksAfter.number, lost.properties);
  const variables = differences(present, lost, {
    countsAsSecret: (_, variable) => isLaterSecret(variable),
    // Another definition is a difference, even with the same result.
    sameValue: (a, b) =>
      a.origin === b.origin &&
      !a.isTemplate &&
      !b.isTemplate &&
      equalBytes(plaintextOf(secrets, place, a), plaintextOf(secrets, place, b)),
    sameSecret: isConcealed ? (a, b) => a.changedRevision === b.changedRevision : undefined,
  });
  const [withValues, withoutValues] = isConcealed ? (['concealed', 'blank'] as const) : ([requested, 'withheld'] as const);
  for (const variable of variables) {
    const shown = { ...place, secrets, reveals, view: writer.length < valueBytesMax ? withValues : withoutValues };
    const start = writer.begin(schema.field.variables.number);
    // A redaction is refused during a conflict, and a later conflict has only later states.
    writeVariableChange(
      writer,
      variable,
      { ...shown, revision: present?.modifyRevision ?? 0, isLaterSecret: noLaterSecrets, redactionOf: null },
      { ...shown, revision: conflict.lostKeys === undefined ? conflict.revision : 0, isLaterSecret, redactionOf: null },
    );
    writer.end(start);
  }
  return writer.take();
}

export function descriptionOf(environment: EnvironmentReader | null): string {
  return environment === null ? '' : decodeUtf8(environment.description);
}
