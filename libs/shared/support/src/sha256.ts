/**
 * SHA-256 (FIPS 180-4) and HMAC-SHA256 (RFC 2104) for the pure libraries, which cannot use `node:crypto`. Other code should use
 * `node:crypto`, which gives the same result and is faster.
 */

/** The first 32 bits of the fractional parts of the cube roots of the first 64 primes (FIPS 180-4 §4.2.2). */
const roundConstants = Int32Array.from(fractionalBits(64, Math.cbrt));

/** The first 32 bits of the fractional parts of the square roots of the first 8 primes (§5.3.3). */
const initialState = fractionalBits(8, Math.sqrt);

const blockBytes = 64;
const hashBytes = 32;

/** Returns the 32-byte hash. */
export function sha256(bytes: Uint8Array): Uint8Array {
  return finished(Uint32Array.from(initialState), bytes, 0);
}

/** Returns the 32-byte keyed hash. */
export function hmacSha256(key: Uint8Array, bytes: Uint8Array): Uint8Array {
  const block = new Uint8Array(blockBytes);
  block.set(key.length > blockBytes ? sha256(key) : key);
  return finished(begun(block, 0x5c), finished(begun(block, 0x36), bytes, blockBytes), blockBytes);
}

/** The state after the block of the key, XORed with `pad`. */
function begun(keyBlock: Uint8Array, pad: number): Uint32Array {
  const state = Uint32Array.from(initialState);
  compress(
    state,
    keyBlock.map((byte) => byte ^ pad),
    0,
  );
  return state;
}

/** The padded end of the message: up to two blocks. */
const tail = new Uint8Array(2 * blockBytes);

/** Finishes the hash of `bytes`. `state` has already processed `before` bytes, a multiple of the block size, and is modified. */
function finished(state: Uint32Array, bytes: Uint8Array, before: number): Uint8Array {
  const whole = bytes.length - (bytes.length % blockBytes);
  for (let at = 0; at < whole; at += blockBytes) compress(state, bytes, at);
  // The rest of the message, a one bit, zeros, and the length in bits: one or two blocks.
  const left = bytes.length - whole;
  const tailBytes = left + 9 <= blockBytes ? blockBytes : 2 * blockBytes;
  for (let at = 0; at < left; at++) tail[at] = bytes[whole + at]!;
  tail[left] = 0x80;
  tail.fill(0, left + 1, tailBytes);
  const total = before + bytes.length;
  writeWord(tail, tailBytes - 8, Math.floor(total / 0x2000_0000));
  writeWord(tail, tailBytes - 4, total << 3);
  for (let at = 0; at < tailBytes; at += blockBytes) compress(state, tail, at);
  const hash = new Uint8Array(hashBytes);
  for (let place = 0; place < 8; place++) writeWord(hash, 4 * place, state[place]!);
  return hash;
}

function writeWord(bytes: Uint8Array, at: number, word: number): void {
  bytes[at] = word >>> 24;
  bytes[at + 1] = word >>> 16;
  bytes[at + 2] = word >>> 8;
  bytes[at + 3] = word;
}

const schedule = new Int32Array(64);

/** Processes one block (§6.2.2). Written with local variables, which makes it four times as fast. */
function compress(state: Uint32Array, bytes: Uint8Array, at: number): void {
  for (let t = 0; t < 16; t++) {
    const place = at + 4 * t;
    schedule[t] = (bytes[place]! << 24) | (bytes[place + 1]! << 16) | (bytes[place + 2]! << 8) | bytes[place + 3]!;
  }
  for (let t = 16; t < 64; t++) {
    const x = schedule[t - 15]!;
    const y = schedule[t - 2]!;
    const low = rotated(x, 7) ^ rotated(x, 18) ^ (x >>> 3);
    const high = rotated(y, 17) ^ rotated(y, 19) ^ (y >>> 10);
    schedule[t] = (schedule[t - 16]! + low + schedule[t - 7]! + high) | 0;
  }
  let a = state[0]! | 0;
  let b = state[1]! | 0;
  let c = state[2]! | 0;
  let d = state[3]! | 0;
  let e = state[4]! | 0;
  let f = state[5]! | 0;
  let g = state[6]! | 0;
  let h = state[7]! | 0;
  for (let t = 0; t < 64; t++) {
    const choice = (e & f) ^ (~e & g);
    const first = (h + (rotated(e, 6) ^ rotated(e, 11) ^ rotated(e, 25)) + choice + roundConstants[t]! + schedule[t]!) | 0;
    const majority = (a & b) ^ (a & c) ^ (b & c);
    const second = ((rotated(a, 2) ^ rotated(a, 13) ^ rotated(a, 22)) + majority) | 0;
    h = g;
    g = f;
    f = e;
    e = (d + first) | 0;
    d = c;
    c = b;
    b = a;
    a = (first + second) | 0;
  }
  state[0] = state[0]! + a;
  state[1] = state[1]! + b;
  state[2] = state[2]! + c;
  state[3] = state[3]! + d;
  state[4] = state[4]! + e;
  state[5] = state[5]! + f;
  state[6] = state[6]! + g;
  state[7] = state[7]! + h;
}

function rotated(word: number, bits: number): number {
  return (word >>> bits) | (word << (32 - bits));
}

/**
 * The first 32 bits of the fractional parts of the roots of the first `count` primes. The precision of a double (52 bits) is
 * enough.
 */
function fractionalBits(count: number, root: (prime: number) => number): Uint32Array {
  const primes: number[] = [];
  for (let candidate = 2; primes.length < count; candidate++) {
    if (primes.every((prime) => candidate % prime !== 0)) primes.push(candidate);
  }
  return Uint32Array.from(primes, (prime) => (root(prime) % 1) * 2 ** 32);
}
