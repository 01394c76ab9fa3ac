import { toBinary } from '@bufbuild/protobuf';
import { type Status, StatusSchema, ProtoWriter } from '@env-cli/wire';

import { encodeResumeToken, type ResumePosition } from '../../../calls/cursors/resume-token.ts';
import type { TokenIssuer } from '../../../calls/cursors/token-format.ts';
import type { Encoded } from '../../../calls/requests/service-definition.ts';
import { type Lag, writeLag } from '../../../calls/responses/lag.ts';
import type { WatchBatch } from './watch.ts';
import type { WatchIds } from './watch-ids.ts';

/** Field numbers of `envcli.v1.WatchResponse`. {@link WatchIds} writes the others. */
const field = { started: 2, changes: 3, progress: 4, ended: 5, revision: 6, resumeToken: 7, bundle: 9, lag: 10 } as const;
/** Field numbers of the nested messages. */
const startRevisionField = 1;
const acceptsFurtherStartsField = 2;
const changeField = 1;
const statusField = 1;

/** Shared by all streams, because its buffer keeps the size of the largest message. */
const writer = new ProtoWriter(16 * 1024);

/** A revision of this region, or the position of a watch over several. */
type Position = number | ResumePosition;

/** Encodes the messages of a watch stream. */
export class WatchWriter {
  readonly #issuer: TokenIssuer;
  readonly #offersFurtherStarts: boolean;
  /** Most watches send the same revision, so they share its token. */
  #lastToken: { readonly revision: number; readonly token: string } | null = null;

  constructor(issuer: TokenIssuer, offersFurtherStarts: boolean) {
    this.#offersFurtherStarts = offersFurtherStarts;
    this.#issuer = issuer;
  }

  started(ids: WatchIds, startRevision: number, lag: Lag | null, position: Position = startRevision - 1): Encoded {
    return this.#message(ids, position, lag, () => {
      const start = writer.begin(field.started);
      writer.uint(startRevisionField, startRevision);
      writer.bool(acceptsFurtherStartsField, this.#offersFurtherStarts);
      writer.end(start);
    });
  }

  changes(
    ids: WatchIds,
    { changes, revision }: Pick<WatchBatch, 'changes'> & { readonly revision: Position },
    lag: Lag | null,
  ): Encoded {
    return this.#message(ids, revision, lag, () => {
      const start = writer.begin(field.changes);
      for (const change of changes) writer.presentBytes(changeField, change);
      writer.end(start);
    });
  }

  progress(ids: WatchIds, revision: Position, lag: Lag | null): Encoded {
    return this.#message(ids, revision, lag, () => writer.end(writer.begin(field.progress)));
  }

  /** `revision` is the position from which the watch can continue. Null if it did not start. */
  ended(ids: WatchIds, revision: Position | null, status: Status | null): Encoded {
    return this.#message(ids, revision, null, () => {
      const start = writer.begin(field.ended);
      writer.presentBytes(statusField, status === null ? new Uint8Array(0) : toBinary(StatusSchema, status));
      writer.end(start);
    });
  }

  bundle(messages: readonly Encoded[]): Encoded {
    writer.truncate(0);
    for (const message of messages) writer.presentBytes(field.bundle, message);
    return writer.take();
  }

  #message(ids: WatchIds, revision: Position | null, lag: Lag | null, writeEvent: () => void): Encoded {
    writer.truncate(0);
    ids.writeTo(writer);
    writeEvent();
    writeLag(writer, field.lag, lag);
    if (typeof revision === 'number') {
      writer.uint(field.revision, revision);
      if (this.#lastToken?.revision !== revision)
        this.#lastToken = { revision, token: encodeResumeToken(this.#issuer, revision) };
      writer.string(field.resumeToken, this.#lastToken.token);
    } else if (revision !== null) {
      writer.uint(field.revision, revision.revision);
      writer.string(field.resumeToken, encodeResumeToken(this.#issuer, revision.revision, revision.slots));
    }
    return writer.take();
  }
}
