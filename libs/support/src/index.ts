export { assert, BrokenInvariant, unreachable } from './assert.ts';
export { isUnquotedValue } from './unquoted-value.ts';
export type { Brand } from './brand.ts';
export { ByteReader, ByteWriter, compareBytes, equalBytes, hexOf, integerMax, varintBytes, MalformedBytes } from './bytes.ts';
export { envFileProblem } from './env-file.ts';
export { isKeyFilePrivate } from './key-file.ts';
export { HmacSha256, hmacSha256, sha256 } from './sha256.ts';
export { decodeName, decodeUtf8, encodeUtf8, encodeUtf8Into, isUtf8 } from './utf8.ts';
export { wordsOf } from './words.ts';
