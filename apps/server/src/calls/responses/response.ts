import { ProtoWriter } from '@env-cli/wire';
import { type DescMessage, type MessageInitShape, create, toBinary } from '@bufbuild/protobuf';

import type { Encoded } from '../requests/service-definition.ts';
import { type Header, writeHeader } from './response-header.ts';

const writer = new ProtoWriter();

/** Encodes a response with its header. */
export function responseOf<Desc extends DescMessage>(schema: Desc, header: Header, fields: MessageInitShape<Desc>): Encoded {
  writer.truncate(0);
  writeHeader(writer, header);
  writer.raw(toBinary(schema, create(schema, fields)));
  return writer.take();
}

/** Encodes a message of a stream, without a header. */
export function messageOf<Desc extends DescMessage>(schema: Desc, fields: MessageInitShape<Desc>): Encoded {
  return toBinary(schema, create(schema, fields));
}
