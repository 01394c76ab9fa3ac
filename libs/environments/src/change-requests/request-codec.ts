import { ByteReader, ByteWriter, unreachable } from '@env-cli/support';

import type { RequestBody, WriteBody } from '../commands/command.ts';
import { readStrings, writeStrings } from '../commands/operation-codec.ts';
import { readWrite, writeWrite } from '../commands/write-codec.ts';
import { readChecks, writeChecks } from '../policies/value-check.ts';
import { readRights, writeRights } from './change-request.ts';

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
