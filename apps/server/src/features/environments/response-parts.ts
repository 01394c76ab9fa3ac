import type { DescMessage, MessageInitShape } from '@bufbuild/protobuf';
import { type Revision, toRevision } from '@env-cli/keyspace';
import { ProtoWriter } from '@env-cli/wire';

import type { ReadRequirements } from '../../calls/reads/read-requirements.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import type { ValueView } from '../../calls/responses/environment-writer.ts';
import { writeHeader } from '../../calls/responses/response-header.ts';
import { messageOf } from '../../calls/responses/response.ts';
import { plainSecrets, type Secrets } from '../../calls/secrets/secrets.ts';

/**
 * Size of a response with several parts. It leaves a margin below 4 MiB, the default limit of gRPC clients. A single part can be
 * larger.
 */
export const responseBytesMax = 3 * 1024 * 1024;

/** Number of values to decrypt for a response with several parts, which takes about 50 ms. A single part can need more. */
const decryptionsMax = 5_000;

/** All responses use this buffer, one after another. */
export const writer = new ProtoWriter(64 * 1024);

/** The decryptions for the present response: the service that counts them, and its count at the start. */
let decrypting: { readonly secrets: Secrets; readonly before: number } = { secrets: plainSecrets, before: 0 };

/** The bytes of the present response that {@link pause} has taken out of the writer. */
let pausedBytes = 0;

/** Starts a response and discards the remains of a failed one. */
export function begin(snapshot: Snapshot, withHeader: boolean): void {
  decrypting = { secrets: snapshot.secrets, before: snapshot.secrets.decryptions };
  pausedBytes = 0;
  writer.truncate(0);
  if (withHeader) writeHeader(writer, snapshot.header);
}

/** Adds the fields that contain no variables, and returns the response. */
export function finish<Desc extends DescMessage>(schema: Desc, fields: MessageInitShape<Desc>): Encoded {
  writer.raw(messageOf(schema, fields));
  return writer.take();
}

/** Leaves the writer to other responses until the generator continues. Returns the bytes that it had, which still count for the limits. */
export function* pause(): Generator<void, Encoded> {
  const { secrets, before } = decrypting;
  const [written, earlierBytes, decryptions] = [writer.take(), pausedBytes, secrets.decryptions - before];
  yield;
  decrypting = { secrets, before: secrets.decryptions - decryptions };
  pausedBytes = earlierBytes + written.length;
  writer.truncate(0);
  return written;
}

/**
 * Writes one part of a response. If the response becomes too large or needs too many decryptions, removes the part and returns
 * false. The first part always stays.
 */
export function writePart(isFirst: boolean, write: () => void): boolean {
  const { length } = writer;
  write();
  const isCheap = decrypting.secrets.decryptions - decrypting.before <= decryptionsMax;
  if (isFirst || (isCheap && pausedBytes + writer.length <= responseBytesMax)) return true;
  writer.truncate(length);
  return false;
}

/** The view for one environment. Without the right `reveal`, a masked view does not help to guess secrets. */
export function viewFor(
  { rights }: Snapshot,
  { view }: ReadRequirements,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): ValueView {
  return view === 'masked' && !rights.allows('reveal', { namespace, name }) ? 'concealed' : view;
}

export function revisionOf(requirements: ReadRequirements): Revision | null {
  return revisionOrNull(requirements.revision);
}

export function revisionOrNull(revision: number): Revision | null {
  return revision === 0 ? null : toRevision(revision);
}
