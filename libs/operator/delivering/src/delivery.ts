import { assert, encodeUtf8, equalBytes } from '@env-cli/support';

import { contentHash, type StoredVariable } from './content.ts';
import { fails, type Finding, holds, listed } from './finding.ts';

export interface TargetKey {
  readonly value: Uint8Array;
  /** The field managers of the key: only this object, this object and others, or only others. */
  readonly managers: 'own' | 'shared' | 'others';
}

/** The Secret of an object. A missing Secret has no owner, hash or keys. */
export interface Target {
  readonly name: string;
  /** The name of the object that delivers to it. */
  readonly owner: string | null;
  readonly hash: string | null;
  /** For {@link contentHash}. A Secret without a salt gets a random one. */
  readonly salt: string;
  readonly immutable: boolean;
  readonly keys: ReadonlyMap<string, TargetKey>;
}

export type DeliveryPlan =
  | { readonly kind: 'refused'; readonly finding: Finding }
  | {
      readonly kind: 'equal' | 'write';
      readonly finding: Finding;
      readonly hash: string;
      readonly data: ReadonlyMap<string, Uint8Array>;
    };

/** Limits of Kubernetes. */
const secretBytesMax = 2 ** 20;
const keyCharactersMax = 253;

/** Decides which keys the object with the name `owner` applies to its Secret. */
export function planDelivery(owner: string, variables: readonly StoredVariable[], target: Target): DeliveryPlan {
  const secret = `The Secret ${target.name}`;
  if (target.owner !== null && target.owner !== owner)
    return refused(
      'TargetTaken',
      `${secret} belongs to the Environment ${target.owner}. Change spec.target.name, or delete that object and the Secret.`,
    );
  const long = variables.find(({ name }) => name.length > keyCharactersMax);
  if (long) return refused('TooLarge', `A key of a Secret has at most ${keyCharactersMax} characters. Rename ${long.name}.`);

  const data = new Map<string, Uint8Array>();
  const foreign: string[] = [];
  for (const { name, value } of variables) {
    assert(value !== null, 'a delivery reads the full view');
    const bytes = encodeUtf8(value);
    const key = target.keys.get(name);
    if (key === undefined || key.managers === 'own' || equalBytes(key.value, bytes)) data.set(name, bytes);
    else foreign.push(name);
  }
  const finding =
    foreign.length === 0
      ? holds('Delivered', `${secret} is up to date.`)
      : holds(
          'Foreign',
          `${secret} keeps the values of another writer for ${listed(foreign)}. Remove these keys from it to get those of the environment.`,
        );
  // The hash stays with the values. Otherwise a variable that only becomes a secret would restart workloads.
  if (target.hash !== null && isApplied(data, target)) return { kind: 'equal', finding, hash: target.hash, data };

  if (target.immutable) return refused('TargetRefused', `${secret} is immutable. Delete it, or change spec.target.name.`);
  const kept = [...target.keys].filter(([name, key]) => key.managers !== 'own' && !data.has(name)).map(([, key]) => key.value);
  if ([...data.values(), ...kept].reduce((sum, value) => sum + value.length, 0) > secretBytesMax)
    return refused('TooLarge', `${secret} would exceed the limit of ${secretBytesMax} bytes. Split the environment.`);
  const delivered = variables.filter(({ name }) => data.has(name));
  return { kind: 'write', finding, hash: contentHash(delivered, target.salt), data };
}

function isApplied(data: ReadonlyMap<string, Uint8Array>, { keys }: Target): boolean {
  const applied = [...keys].filter(([, key]) => key.managers !== 'others');
  return applied.length === data.size && applied.every(([name, key]) => data.has(name) && equalBytes(key.value, data.get(name)!));
}

function refused(reason: string, message: string): DeliveryPlan {
  return { kind: 'refused', finding: fails(reason, message) };
}
