import { type DescMessage, fromBinary, type MessageShape } from '@bufbuild/protobuf';
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import {
  EnvironmentSchema,
  GetResponseSchema,
  type Lag,
  LagSchema,
  LinksSchema,
  ResponseHeaderSchema,
  VariableSchema,
} from '@env-cli/wire';

/** The parts of an environment that the values route needs. */
export interface EnvironmentValues {
  /** A masked secret has no value. */
  readonly variables: { name: string; value: string | undefined }[];
  modifyRevision: bigint;
  frozen: boolean;
}

export interface ValuesResponse {
  /** The revision in the header. */
  revision: bigint;
  environment?: EnvironmentValues;
  lag?: Lag;
}

/** Decodes these parts of a member's `GetResponse`. Decoding all fields of all variables would take as long as reading them. */
export function decodeValuesResponse(response: Uint8Array): ValuesResponse {
  const reader = new BinaryReader(response);
  const bytes = Buffer.from(response.buffer, response.byteOffset, response.length);
  const result: ValuesResponse = { revision: 0n };
  const endOfField = (): number => reader.uint32() + reader.pos;
  const message = <Schema extends DescMessage>(schema: Schema): MessageShape<Schema> => fromBinary(schema, reader.bytes());
  const string = (): string => {
    const end = endOfField();
    const text = bytes.toString('utf8', reader.pos, end);
    reader.pos = end;
    return text;
  };
  const variable = (): EnvironmentValues['variables'][number] => {
    let name = '';
    let value: string | undefined;
    for (const end = endOfField(); reader.pos < end;) {
      const [field, type] = reader.tag();
      if (field === VariableSchema.field.name.number) name = string();
      else if (field === VariableSchema.field.value.number) value = string();
      // `skip` would create a view of each of these fields.
      else if (type === WireType.LengthDelimited) reader.pos = endOfField();
      else if (type === WireType.Varint) while (bytes[reader.pos++]! >= 0x80);
      else reader.skip(type);
    }
    return { name, value };
  };
  const environment = (): EnvironmentValues => {
    const values: EnvironmentValues = { variables: [], modifyRevision: 0n, frozen: false };
    for (const end = endOfField(); reader.pos < end;) {
      const [field, type] = reader.tag();
      if (field === EnvironmentSchema.field.variables.number) values.variables.push(variable());
      else if (field === EnvironmentSchema.field.modifyRevision.number) values.modifyRevision = BigInt(reader.int64());
      else if (field === EnvironmentSchema.field.links.number) values.frozen = message(LinksSchema).frozen;
      else reader.skip(type);
    }
    return values;
  };
  while (reader.pos < reader.len) {
    const [field, type] = reader.tag();
    if (field === GetResponseSchema.field.header.number) result.revision = message(ResponseHeaderSchema).revision;
    else if (field === GetResponseSchema.field.environment.number) result.environment = environment();
    else if (field === GetResponseSchema.field.lag.number) result.lag = message(LagSchema);
    else reader.skip(type);
  }
  return result;
}
