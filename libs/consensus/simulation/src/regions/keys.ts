import { hash } from 'node:crypto';

import type { RegionKeys } from '@env-cli/federation';
import { nonceBytes, secretHashBytes, type Variable } from '@env-cli/keyspace';
import { equalBytes } from '@env-cli/support';

import { Violation } from '../checks.ts';

type Place = Parameters<RegionKeys['open']>[0];

const tagBytes = 16;

/** Fake encryption. As with the real one, a value opens only in its region and at its place, and no two nonces are equal. */
export class SimulatedKeys implements RegionKeys {
  mode: RegionKeys['mode'] = 'encrypted';
  readonly #region: string;
  #sealCount = 0;

  constructor(region: string) {
    this.#region = region;
  }

  open(place: Place, { value: { kind, bytes: valueBytes } }: Pick<Variable, 'value'>): Uint8Array {
    if (kind === 'plain') return valueBytes;
    if (!equalBytes(valueBytes.subarray(0, tagBytes), this.#tagOf(place)))
      throw new Violation('a region needs only its own keys', `${place.environment} in ${this.#region}`);
    return valueBytes.subarray(tagBytes).toReversed();
  }

  seal(place: Place, plain: Uint8Array): Pick<Variable, 'value' | 'hash'> {
    const nonce = new Uint8Array(nonceBytes);
    new DataView(nonce.buffer).setUint32(0, ++this.#sealCount);
    const bytes = Uint8Array.of(...this.#tagOf(place), ...plain.toReversed());
    return {
      value: { kind: 'sealed', keyId: 1, nonce, bytes, plainLengthBytes: plain.length },
      hash: hash('sha256', bytes, 'buffer').subarray(0, secretHashBytes),
    };
  }

  sealer(): ReturnType<RegionKeys['sealer']> {
    return Promise.resolve((place, plain) => this.seal(place, plain));
  }

  #tagOf({ namespace, environment, variable }: Place): Uint8Array {
    return hash('sha256', `${this.#region} ${namespace} ${environment} ${variable}`, 'buffer').subarray(0, tagBytes);
  }
}
