import { ByteReader, ByteWriter, unreachable } from '@env-cli/support';

import type { RequestBody, WriteBody } from '../commands/command.ts';
import { readStrings, writeStrings } from '../commands/operation-codec.ts';
import { readWrite, writeWrite } from '../commands/write-codec.ts';
import { readChecks, writeChecks } from '../policies/value-check.ts';
import type { Actor } from './change-request.ts';
import { readCredential, readRights, writeCredential, writeRights } from './request-row-codec.ts';

export function encodeWrite(write: WriteBody): Uint8Array {
  return writeWrite(new ByteWriter(), write).take();
}

export function writeRequestBody(writer: ByteWriter, body: RequestBody): void {
  switch (body.kind) {
    case 'submit-request':
      writeStrings(writer.bytes(body.submission), body.groups);
      writeRights(writer, body.rights).varint(body.runMs).bytes(encodeWrite(body.write));
      writeCredential(writer, body.credential);
      return;
    case 'approve-request':
      writeStrings(writer.varint(body.number).bytes(body.nonce), body.groups);
      writeCredential(writer, body.credential);
      return;
    case 'close-request':
      writer.varint(body.number);
      return;
    case 'run-request':
      writeStrings(writer.varint(body.number), body.denied);
      writeChecks(writer, body.checks);
      if (body.isEnded) writer.u8(1);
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
        ...credentialIn(reader),
      };
    case 'approve-request':
      return { kind, number: reader.varint(), nonce: reader.bytes(), groups: readStrings(reader), ...credentialIn(reader) };
    case 'close-request':
      return { kind, number: reader.varint() };
    case 'run-request':
      return {
        kind,
        number: reader.varint(),
        denied: readStrings(reader),
        checks: readChecks(reader),
        ...(reader.remaining > 0 && reader.u8() === 1 && { isEnded: true }),
      };
    default:
      return unreachable(kind);
  }
}

function credentialIn(reader: ByteReader): Pick<Actor, 'credential'> {
  return reader.remaining === 0 ? {} : { credential: readCredential(reader) };
}
