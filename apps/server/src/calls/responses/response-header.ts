import { fromBinary } from '@bufbuild/protobuf';
import { ByteReader } from '@env-cli/support';
import { ProtoWriter, type ResponseHeader, ResponseHeaderSchema } from '@env-cli/wire';

import type { Encoded } from '../requests/service-definition.ts';

/** The state that a response is from. */
export interface Header {
  /** The newest revision of that state. */
  readonly revision: number;
  readonly token: string;
  readonly memberId: number;
  /** Empty if no leader is known. */
  readonly leaderAddress: string;
  /** Whether the members run in more than one region. */
  readonly stretched: boolean;
}

/** Every response starts with its header, in this field. */
const headerField = 1;
const headerTag = headerField * 8 + 2;
const headerWriter = new ProtoWriter();

export function writeHeader(writer: ProtoWriter, header: Header): void {
  const start = writer.begin(headerField);
  writer.uint(1, header.revision);
  writer.string(2, header.token);
  writer.uint(3, header.memberId);
  writer.string(4, header.leaderAddress);
  writer.bool(5, header.stretched);
  writer.end(start);
}

/** Separates the header from the response of another member. */
export function splitHeader(response: Encoded): { readonly header: ResponseHeader | null; readonly rest: Encoded } {
  if (response[0] !== headerTag) return { header: null, rest: response };
  const reader = new ByteReader(response);
  reader.u8();
  const header = fromBinary(ResponseHeaderSchema, reader.bytes());
  return { header, rest: response.subarray(reader.position) };
}

/** Reverses {@link splitHeader}. */
export function withHeader(header: Header, rest: Encoded): Encoded {
  headerWriter.truncate(0);
  writeHeader(headerWriter, header);
  return Buffer.concat([headerWriter.take(), rest]);
}
