import { type VariableType, variableTypes } from '@env-cli/keyspace';
import { type ByteReader, type ByteWriter, MalformedBytes } from '@env-cli/support';

import { readStrings, writeStrings } from '../commands/operation-codec.ts';
import { type Protection, readProtection, writeProtection } from '../protections/protection.ts';

/** The constraints on a value. An empty string or list means no constraint. */
export interface ValueRule {
  readonly type: VariableType | null;
  /** A value of the type, which is `number` or `duration`. */
  readonly min: string;
  readonly max: string;
  readonly allowed: readonly string[];
  readonly pattern: string;
}

export interface VariableRule extends ValueRule {
  readonly name: string;
  readonly required: boolean;
  readonly secret: boolean;
  /** Only clients use this and the next fields, and reports. */
  readonly local: boolean;
  /** 0 for none. */
  readonly maxAgeMs: number;
  readonly description: string;
}

/** Rules for the environments of a scope. */
export type Policy = SchemaPolicy | Protection;

/** Rules for the variables of the environments of a scope. */
export interface SchemaPolicy {
  readonly kind: 'schema';
  readonly name: string;
  /** See `isInScope`. */
  readonly scope: string;
  /** Scopes to which `required` does not apply. */
  readonly partial: readonly string[];
  readonly closed: boolean;
  /** Sorted by name. */
  readonly variables: readonly VariableRule[];
}

const schemaCode = 1;
const protectionCode = 2;

export function writePolicy(writer: ByteWriter, policy: Policy): ByteWriter {
  if (policy.kind === 'protection') return writeProtection(writer.u8(protectionCode), policy);
  const { name, scope, partial, closed, variables } = policy;
  writeStrings(writer.u8(schemaCode).text(name).text(scope), partial);
  writer.u8(Number(closed)).varint(variables.length);
  for (const rule of variables) {
    writer.text(rule.name).u8(Number(rule.required)).u8(Number(rule.secret)).u8(Number(rule.local));
    writeValueRule(writer.varint(rule.maxAgeMs).text(rule.description), rule);
  }
  return writer;
}

export function writeValueRule(writer: ByteWriter, { type, min, max, allowed, pattern }: ValueRule): void {
  writer.u8(type === null ? 0 : variableTypes.indexOf(type) + 1);
  writeStrings(writer.text(min).text(max).text(pattern), allowed);
}

export function readPolicy(reader: ByteReader): Policy {
  const code = reader.u8();
  if (code === protectionCode) return readProtection(reader);
  if (code !== schemaCode) throw new MalformedBytes('a policy of an unknown kind');
  return {
    kind: 'schema',
    name: reader.text(),
    scope: reader.text(),
    partial: readStrings(reader),
    closed: reader.u8() === 1,
    variables: reader.list(() => ({
      name: reader.text(),
      required: reader.u8() === 1,
      secret: reader.u8() === 1,
      local: reader.u8() === 1,
      maxAgeMs: reader.varint(),
      description: reader.text(),
      type: variableTypes[reader.u8() - 1] ?? null,
      min: reader.text(),
      max: reader.text(),
      pattern: reader.text(),
      allowed: readStrings(reader),
    })),
  };
}

export function readSchema(reader: ByteReader): SchemaPolicy {
  const policy = readPolicy(reader);
  if (policy.kind !== 'schema') throw new MalformedBytes('a policy that is not a schema');
  return policy;
}
