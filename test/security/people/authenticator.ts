import { createHash, generateKeyPairSync, randomBytes, sign } from 'node:crypto';

import { isoCBOR } from '@simplewebauthn/server/helpers';

const sha256 = (data: string | Buffer): Buffer => createHash('sha256').update(data).digest();
const [present, verified, hasKey] = [0x01, 0x04, 0x40];

/** A contract fake of a browser with one passkey, written from the specification of WebAuthn. The console's tests use that of Chromium. */
export class FakeAuthenticator {
  origin: string;
  verifiesUser = true;
  /** The format and the statement of its attestation. */
  attestation: readonly [string, Map<string, number | Uint8Array[]>] = ['none', new Map()];
  readonly #id = randomBytes(16);
  readonly #keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });

  constructor(origin: string) {
    this.origin = origin;
  }

  /** Both methods take and return JSON. */
  create(options: string): string {
    const { challenge, rp } = JSON.parse(options) as { challenge: string; rp: { id: string } };
    const { x, y } = this.#keys.publicKey.export({ format: 'jwk' });
    const key = new Map<number, number | Uint8Array>([
      [1, 2],
      [3, -7],
      [-1, 1],
      [-2, Buffer.from(x!, 'base64url')],
      [-3, Buffer.from(y!, 'base64url')],
    ]);
    const authData = Buffer.concat([
      this.#dataFor(rp.id, hasKey),
      Buffer.alloc(16),
      Buffer.of(0, this.#id.length),
      this.#id,
      isoCBOR.encode(key),
    ]);
    const [fmt, attStmt] = this.attestation;
    const attestationObject = Buffer.from(isoCBOR.encode(new Map(Object.entries({ fmt, attStmt, authData }))));
    return this.#responseOf({ clientDataJSON: this.#clientData('create', challenge), attestationObject });
  }

  get(options: string): string {
    const { challenge, rpId } = JSON.parse(options) as { challenge: string; rpId: string };
    const [authenticatorData, clientDataJSON] = [this.#dataFor(rpId, 0), this.#clientData('get', challenge)];
    const signature = sign('sha256', Buffer.concat([authenticatorData, sha256(clientDataJSON)]), this.#keys.privateKey);
    return this.#responseOf({ authenticatorData, clientDataJSON, signature });
  }

  #dataFor(host: string, flags: number): Buffer {
    return Buffer.concat([sha256(host), Buffer.of(present | (this.verifiesUser ? verified : 0) | flags), Buffer.alloc(4)]);
  }

  #clientData(type: string, challenge: string): Buffer {
    return Buffer.from(JSON.stringify({ type: `webauthn.${type}`, challenge, origin: this.origin }));
  }

  #responseOf(parts: Record<string, Buffer>): string {
    const response = Object.fromEntries(Object.entries(parts).map(([name, bytes]) => [name, bytes.toString('base64url')]));
    const id = this.#id.toString('base64url');
    return JSON.stringify({ id, rawId: id, type: 'public-key', response, clientExtensionResults: {} });
  }
}
