import { type Hello, type HelloReply, helloRefusedCodes } from '@env-cli/replica';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import { readFlag } from './peer-message.ts';
import { readDiskClaims, writeDiskClaims } from './disk-claims-bytes.ts';

const magic = 'envcli peer';
const format = 3;
const idBytes = 16;

export function encodeHello(hello: Hello): Uint8Array {
  return writeHello(new ByteWriter().text(magic).u16(format), hello).take();
}

/** Throws {@link MalformedBytes} unless the bytes are a hello of a supported format. */
export function decodeHello(bytes: Uint8Array): Hello {
  const reader = new ByteReader(bytes);
  if (reader.text() !== magic) throw new MalformedBytes('data that is not the hello of a member');
  const found = reader.u16();
  if (found !== format) throw new MalformedBytes(`a hello of format ${found}, but this release supports format ${format}`);
  const hello = readHello(reader);
  reader.end();
  return hello;
}

export function encodeHelloReply(reply: HelloReply): Uint8Array {
  const writer = new ByteWriter().text(magic).u16(format);
  if ('refusal' in reply) {
    return writer.u8(0).u8(helloRefusedCodes.indexOf(reply.refusal.code)).text(reply.refusal.message).take();
  }
  return writeHello(writer.u8(1), reply.welcome.hello).bytes(reply.welcome.firstEntry).take();
}

/** Throws {@link MalformedBytes}. */
export function decodeHelloReply(bytes: Uint8Array): HelloReply {
  const reader = new ByteReader(bytes);
  if (reader.text() !== magic) throw new MalformedBytes('data that is not the reply of a member');
  const found = reader.u16();
  if (found !== format) throw new MalformedBytes(`a reply of format ${found}, but this release supports format ${format}`);
  const reply = readFlag(reader) ? readWelcome(reader) : readRefusal(reader);
  reader.end();
  return reply;
}

function readWelcome(reader: ByteReader): HelloReply {
  return { welcome: { hello: readHello(reader), firstEntry: reader.bytes().slice() } };
}

function readRefusal(reader: ByteReader): HelloReply {
  const code = helloRefusedCodes[reader.u8()];
  if (code === undefined) throw new MalformedBytes('a refusal with an unknown code');
  return { refusal: { code, message: reader.text() } };
}

function writeHello(writer: ByteWriter, hello: Hello): ByteWriter {
  const { bootstrapId, clusterId, memberId, diskId, toMemberId, protocolMin, protocolMax, featureLevel, apiAddress } = hello;
  writeIdIfAny(writer.raw(bootstrapId), clusterId).u32OrU64(hello.epoch).u32(memberId).raw(diskId).u32(toMemberId);
  writer.u16(protocolMin).u16(protocolMax).u32(featureLevel).text(apiAddress);
  return writeDiskClaims(writeIdIfAny(writer, hello.coordinatorDiskId).u32(hello.startNonce), hello.found);
}

function readHello(reader: ByteReader): Hello {
  return {
    bootstrapId: reader.raw(idBytes).slice(),
    clusterId: readIdIfAny(reader),
    epoch: reader.u32OrU64(),
    memberId: reader.u32(),
    diskId: reader.raw(idBytes).slice(),
    toMemberId: reader.u32(),
    protocolMin: reader.u16(),
    protocolMax: reader.u16(),
    featureLevel: reader.u32(),
    apiAddress: reader.text(),
    coordinatorDiskId: readIdIfAny(reader),
    startNonce: reader.u32(),
    found: readDiskClaims(reader),
  };
}

function writeIdIfAny(writer: ByteWriter, id: Uint8Array | null): ByteWriter {
  return id === null ? writer.u8(0) : writer.u8(1).raw(id);
}

function readIdIfAny(reader: ByteReader): Uint8Array | null {
  return readFlag(reader) ? reader.raw(idBytes).slice() : null;
}
