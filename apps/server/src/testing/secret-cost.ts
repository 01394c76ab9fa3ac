import { createSecretKey, randomBytes } from 'node:crypto';

import { cipherNames, openValue, sealValue } from '@env-cli/encryption';

import { loadCipher } from '../calls/secrets/fast-cipher.ts';
import { keyedHash } from '../calls/secrets/keyed-hash.ts';

/**
 * Measures the processor time of secrets compared to plain variables. Run it with `npx node --conditions=@env-cli/source
 * apps/server/src/testing/secret-cost.ts`.
 *
 * The results are medians of rounds that take some tenths of a second each. They do not describe whole calls.
 */
const rounds = 15;
const perRound = 20_000;
const key = createSecretKey(randomBytes(32));
const hashKey = createSecretKey(randomBytes(32));
const place = { namespace: 'default', environment: 'payments/prod', variable: 'STRIPE_KEY' };

function microseconds(work: () => void): number {
  const times: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const began = process.cpuUsage();
    for (let i = 0; i < perRound; i++) work();
    const { user, system } = process.cpuUsage(began);
    times.push((user + system) / perRound);
  }
  return times.toSorted((a, b) => a - b)[Math.floor(rounds / 2)]!;
}

for (const name of cipherNames) {
  const cipher = await loadCipher(name, key);
  for (const bytes of [32, 1_024, 16_384]) {
    const text = new Uint8Array(randomBytes(bytes));
    const sealed = sealValue(cipher, 1, place, text);
    const figures = {
      hash: microseconds(() => keyedHash(hashKey, text)),
      seal: microseconds(() => sealValue(cipher, 1, place, text)),
      open: microseconds(() => openValue(cipher, place, sealed)),
    };
    const shown = Object.entries(figures).map(([what, us]) => `${what} ${us.toFixed(1)} µs`);
    process.stdout.write(`${name}, ${bytes} bytes: ${shown.join(', ')}\n`);
  }
}
