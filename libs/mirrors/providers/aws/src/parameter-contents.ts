import type { Parameter } from '@aws-sdk/client-ssm';
import type { ObservedKey } from '@env-cli/mirroring';
import { contentHash, type KeyedHash, TargetError } from '@env-cli/outbox';
import { batchesOf, formOf } from '@env-cli/provider-common';
import { encodeUtf8 } from '@env-cli/support';
import { LRUCache } from 'lru-cache';

import type { AwsTarget } from './aws-target.ts';
import { fitsStandardTier } from './parameter-downgrade.ts';
import { batchMax, type FoundParameter, type ParameterReader, type Selection } from './parameter-reader.ts';

/** Maximum number of parameters that a mirror remembers. An account can have as many advanced ones in a region. */
const parametersMax = 100_000;

/** What a comparison needs to know about a value. It does not contain the value. */
export interface ParameterContent {
  readonly observed: Omit<ObservedKey, 'key' | 'stamps'>;
  readonly isSmall: boolean;
  readonly identity: string;
}

/** The contents by name. A parameter that cannot be decrypted has the refusal instead. */
type Contents = Map<string, ParameterContent | TargetError>;

/** Reads the parameters of environments. KMS charges for each decryption, so each version is decrypted only once. */
export class ParameterContents {
  readonly #target: AwsTarget;
  readonly #hash: KeyedHash;
  readonly #byEnvironment = new LRUCache<string, Contents>({
    maxSize: parametersMax,
    sizeCalculation: ({ size }) => Math.max(1, size),
  });

  constructor(target: AwsTarget, hash: KeyedHash) {
    this.#target = target;
    this.#hash = hash;
  }

  async read(reader: ParameterReader, environment: string, selection: Selection): Promise<Contents> {
    const earlier = this.#byEnvironment.get(environment);
    const contents: Contents = new Map();
    const changed: Parameter[] = [];
    for await (const parameter of earlier === undefined ? reader.withValues(selection) : reader.withoutValues(selection)) {
      const known = earlier?.get(parameter.Name!);
      if (earlier === undefined || parameter.Type !== 'SecureString') contents.set(parameter.Name!, this.of(parameter));
      else if (known instanceof TargetError || known?.identity !== identityOf(parameter)) changed.push(parameter);
      else contents.set(parameter.Name!, known);
    }
    for (const batch of batchesOf(changed, batchMax))
      for await (const parameter of reader.decrypted(batch)) contents.set(parameter.Name!, this.of(parameter));
    this.#byEnvironment.set(environment, new Map(contents));
    return contents;
  }

  /** The content of a decrypted parameter. */
  of(parameter: FoundParameter): ParameterContent | TargetError {
    const { refusal, Value = '', Type: attributes = '', Version } = parameter;
    if (refusal !== undefined) return refusal;
    const bytes = encodeUtf8(Value);
    const observed = {
      landed: true,
      valueHash: contentHash(this.#hash, bytes, attributes),
      version: String(Version),
      ...formOf(this.#target, this.#hash, bytes, { attributes, isPlain: attributes !== 'SecureString' }),
    };
    return { observed, isSmall: fitsStandardTier(parameter), identity: identityOf(parameter) };
  }
}

/** The versions of a parameter that was deleted and created again start at 1, so the time is needed too. */
function identityOf({ Version, LastModifiedDate }: Parameter): string {
  return `${Version} ${LastModifiedDate?.getTime()}`;
}
