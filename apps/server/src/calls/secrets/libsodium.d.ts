/** The C functions of libsodium as WebAssembly (https://doc.libsodium.org). A pointer is an index of `HEAPU8`, and a 64-bit length is two numbers. */
declare module 'libsodium' {
  type Pointer = number;
  type Length = [low: number, high: 0];

  export interface Sodium {
    readonly HEAPU8: Uint8Array;
    readonly _sodium_init: () => number;
    readonly _malloc: (bytes: number) => Pointer;
    readonly _crypto_aead_chacha20poly1305_ietf_encrypt: (
      ...args: [
        sealed: Pointer,
        sealedLength: 0,
        text: Pointer,
        ...Length,
        data: Pointer,
        ...Length,
        unused: 0,
        nonce: Pointer,
        key: Pointer,
      ]
    ) => number;
    readonly _crypto_aead_chacha20poly1305_ietf_decrypt: (
      ...args: [
        text: Pointer,
        textLength: 0,
        unused: 0,
        sealed: Pointer,
        ...Length,
        data: Pointer,
        ...Length,
        nonce: Pointer,
        key: Pointer,
      ]
    ) => number;
  }

  export default function load(options: { readonly getRandomValue: () => number }): Promise<Sodium>;
}
