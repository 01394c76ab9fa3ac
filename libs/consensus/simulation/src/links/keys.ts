import { hash } from 'node:crypto';

import { filledTemplate, parseTemplate, type ResealedValue, sealIdOf, type VariableInput } from '@env-cli/environments';
import {
  type EnvironmentReader,
  nonceBytes,
  partsOf,
  secretHashBytes,
  toRevision,
  type VariableContent,
} from '@env-cli/keyspace';
import { assert, decodeUtf8, encodeUtf8 } from '@env-cli/support';

import { Violation } from '../checks.ts';
import type { Update } from './model-draft.ts';

/** Fake encryption. As with the real one, a value opens only for its origin and with its nonce, and no two ciphertexts are equal. */
export class Sealer {
  keyId = 1;
  #sealCount = 0;

  /** Prepares a variable as the API thread does. */
  inputOf(environment: string, { name, text, isTemplate, secret }: Update): VariableInput {
    const input = { name, secret, value: null, hash: null, type: null, comment: null, facts: null };
    if (text === null) return { ...input, secret: null, comment: encodeUtf8('kept') };
    if (isTemplate) {
      const parsed = parseTemplate(text);
      assert('literal' in parsed, 'simulated clients send valid templates');
      return { ...input, ...this.#seal(`${environment}:${name}`, parsed.literal), references: parsed.references };
    }
    if (secret === false) return { ...input, value: { kind: 'plain', bytes: encodeUtf8(text) } };
    const facts = { types: 1, unchangedSince: toRevision(0) };
    return { ...input, ...this.#seal(`${environment}:${name}`, encodeUtf8(text)), facts };
  }

  /** The values and parts that have an earlier key, sealed with the newest one. */
  resealed(reader: EnvironmentReader): ResealedValue[] {
    const { name: environment } = reader;
    const values: ResealedValue[] = [];
    for (const cursor = reader.variables(); cursor.next();)
      for (const part of partsOf(cursor.variable())) {
        if (part.value.kind === 'plain' || part.value.keyId === this.keyId) continue;
        const sealed = this.#seal(placeOf(environment, part), opened(environment, part));
        values.push({ environment, variable: cursor.name, ...sealIdOf(part)!, ...sealed });
      }
    return values;
  }

  #seal(place: string, plain: Uint8Array): Pick<ResealedValue, 'value' | 'hash'> {
    const nonce = String(++this.#sealCount).padStart(nonceBytes);
    const bytes = Uint8Array.of(...plain, ...encodeUtf8(place + nonce));
    return {
      value: { kind: 'sealed', keyId: this.keyId, nonce: encodeUtf8(nonce), bytes, plainLengthBytes: plain.length },
      hash: hash('sha256', plain, 'buffer').subarray(0, secretHashBytes),
    };
  }
}

/** The value that a read returns. */
export function plaintextOf(environment: string, variable: VariableContent): Uint8Array {
  const [literal, template] = [opened(environment, variable), variable.details?.template];
  if (!template) return literal;
  const values = template.parts.map((part) => plaintextOf(environment, part));
  return filledTemplate({ literal, references: template.references }, values);
}

/** The digest of a stored variable, in the notation of the model. */
export function digestOf(environment: string, variable: VariableContent): string {
  const [literal, template] = [opened(environment, variable), variable.details?.template];
  if (!template) return `${variable.value.kind} ${decodeUtf8(literal)}`;
  const { references, parts } = template;
  const pieces = [{ at: 0 }, ...references].map(({ at }, index) => decodeUtf8(literal.subarray(at, references[index]?.at)));
  const inserted = parts.map((part, index) => `(${digestOf(environment, part)})${references[index]!.isUrl ? '|url' : ''}`);
  return `${variable.value.kind} ${pieces.join('\0')}${inserted.join('')}`;
}

function opened(environment: string, variable: VariableContent): Uint8Array {
  const { value } = variable;
  if (value.kind === 'plain') return value.bytes;
  if (decodeUtf8(value.bytes.subarray(value.plainLengthBytes)) !== placeOf(environment, variable) + decodeUtf8(value.nonce))
    throw new Violation('each value opens for its origin', `${variable.name} in ${environment}`);
  return value.bytes.subarray(0, value.plainLengthBytes);
}

function placeOf(environment: string, { name, details }: VariableContent): string {
  return `${details?.origin || environment}:${name}`;
}
