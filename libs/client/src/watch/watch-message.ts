import { fromBinary } from '@bufbuild/protobuf';
import { type WatchResponse, WatchResponseSchema } from '@env-cli/wire';

import { numberOf } from '../encoding/numbers.ts';
import { changeOf, type Change } from '../environments/change.ts';

/** A message of the cluster for one or more watches. Its parts are converted once for all watches. */
export class WatchMessage {
  readonly response: WatchResponse;
  readonly #bytes: number;
  #contentBytes: number | null = null;
  #revision: number | null = null;
  #changes: readonly Change[] | null = null;

  constructor(bytes: Uint8Array) {
    this.response = fromBinary(WatchResponseSchema, bytes, { readUnknownFields: false });
    this.#bytes = bytes.length;
  }

  /** Length without the ids of the watches. */
  get contentBytes(): number {
    return (this.#contentBytes ??= this.#bytes - this.response.otherWatchIds.reduce((sum, id) => sum + varintBytes(id), 0));
  }

  /** Throws MALFORMED_ANSWER. */
  get revision(): number {
    return (this.#revision ??= numberOf(this.response.revision));
  }

  /** Empty if the message has no changes. Throws MALFORMED_ANSWER. */
  get changes(): readonly Change[] {
    const { event } = this.response;
    return (this.#changes ??= event.case === 'changes' ? event.value.changes.map(changeOf) : []);
  }
}

/** Decodes a message, or the messages of a bundle. Throws if the bytes are not valid. */
export function decodeWatchMessages(bytes: Uint8Array): readonly WatchMessage[] {
  const message = new WatchMessage(bytes);
  const { bundle } = message.response;
  return bundle.length === 0 ? [message] : bundle.map((each) => new WatchMessage(each));
}

/** Encoded size of a watch id. */
function varintBytes(id: bigint): number {
  let bytes = 1;
  for (let rest = Number(id); rest >= 0x80; rest /= 0x80) bytes++;
  return bytes;
}
