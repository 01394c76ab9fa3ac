import { ByteReader, ByteWriter, unreachable } from '@env-cli/support';

import type { WriteBody } from '../commands/command.ts';
import { readStrings, writeStrings } from '../commands/operation-codec.ts';
import { readWrite, writeWrite } from '../commands/write-codec.ts';
import { readChecks, type ValueCheck, writeChecks } from '../policies/value-check.ts';
import { type NeededRight, readRights, writeRights } from './change-request.ts';

/** The commands of change requests. They need feature level 5. `groups` are those of the principal of the command. */
export type RequestBody =
  /** Changes nothing if a request has this `submission`. */
  | {
      readonly kind: 'submit-request';
      readonly submission: Uint8Array;
      readonly groups: readonly string[];
      readonly rights: readonly NeededRight[];
      /** 0 for no schedule. */
      readonly runMs: number;
      readonly write: WriteBody;
    }
  | { readonly kind: 'approve-request'; readonly number: number; readonly nonce: Uint8Array; readonly groups: readonly string[] }
  | { readonly kind: 'close-request'; readonly number: number }
  /** Executes a request that is due, or lets it fail. */
  | {
      readonly kind: 'run-request';
      readonly number: number;
      /** The author and the approvers that have lost a right. */
      readonly denied: readonly string[];
      readonly checks: readonly ValueCheck[];
    };

export function encodeWrite(write: WriteBody): Uint8Array {
  return writeWrite(new ByteWriter(), write).take();
}

export function writeRequestBody(writer: ByteWriter, body: RequestBody): void {
  switch (body.kind) {
    case 'submit-request':
      writeStrings(writer.bytes(body.submission), body.groups);
      writeRights(writer, body.rights).varint(body.runMs).bytes(encodeWrite(body.write));
      return;
    case 'approve-request':
      writeStrings(writer.varint(body.number).bytes(body.nonce), body.groups);
      return;
    case 'close-request':
      writer.varint(body.number);
      return;
    case 'run-request':
      writeStrings(writer.varint(body.number), body.denied);
      writeChecks(writer, body.checks);
      return;
    default:
      unreachable(body);
  }
}

export function readRequestBody(reader: ByteReader, kind: RequestBody['kind']): RequestBody {
  switch (kind) {
    case 'submit-request':
      return {
        kind,
        submission: reader.bytes(),
        groups: readStrings(reader),
        rights: readRights(reader),
        runMs: reader.varint(),
        write: readWrite(new ByteReader(reader.bytes())),
      };
    case 'approve-request':
      return { kind, number: reader.varint(), nonce: reader.bytes(), groups: readStrings(reader) };
    case 'close-request':
      return { kind, number: reader.varint() };
    case 'run-request':
      return { kind, number: reader.varint(), denied: readStrings(reader), checks: readChecks(reader) };
    default:
      return unreachable(kind);
  }
}
