import { contentHash, type KeyedHash, type PlainVariable, type RenderedKey } from '@env-cli/outbox';
import { render } from '@env-cli/provider-common';
import { encodeUtf8 } from '@env-cli/support';

import { type AppConfigurationTarget, appConfigurationRules } from './app-configuration-target.ts';
import type { KeyVaultTarget } from './key-vault-target.ts';
import { SettingNames } from './setting-names.ts';

/**
 * The attributes of a reference contain the hash of the secret. A new value of the secret therefore changes the reference, so that readers read the
 * secret again.
 */
const referencePrefix = 'reference ';

export function referenceAttributesOf(secretHash: string): string {
  return `${referencePrefix}${secretHash}`;
}

/** The hash of the secret to which a key-value refers; null if it is not a reference. */
export function secretHashOf(attributes: string): string | null {
  return attributes.startsWith(referencePrefix) ? attributes.slice(referencePrefix.length) : null;
}

/** Converts an environment to key-values. Secrets become references, or are refused. The sentinel is the last key. */
export function renderSettings(
  target: AppConfigurationTarget,
  hash: KeyedHash,
  environment: string,
  variables: readonly PlainVariable[],
): readonly RenderedKey[] {
  const rendered =
    target.layout === 'blob'
      ? renderBlob(target, environment, variables)
      : [
          ...render(
            target,
            appConfigurationRules,
            environment,
            variables.filter(({ secret }) => !secret),
          ),
          ...variables.filter(({ secret }) => secret).map((variable) => renderSecret(target, hash, environment, variable)),
        ];
  return target.sentinel === '' ? rendered : [...rendered, sentinelOf(target.sentinel, hash, environment, rendered)];
}

function renderBlob(
  target: AppConfigurationTarget,
  environment: string,
  variables: readonly PlainVariable[],
): readonly RenderedKey[] {
  const refusals = variables.filter(({ secret }) => secret).map(({ name }) => ({ variable: name, reason: secretProblem }));
  const keys = render(target, appConfigurationRules, environment, variables);
  if (refusals.length === 0) return keys;
  const content = { kind: 'refused', reason: 'it contains secrets', refusals, skipped: target.unfitValues === 'skip' } as const;
  return keys.map((key) => ({ ...key, content }));
}

const secretProblem =
  'it is a secret, and readers of App Configuration can see all values: mirror it to azure-key-vault, and use --secrets reference here. Any earlier plain value stays exposed there';

function renderSecret(
  target: AppConfigurationTarget,
  hash: KeyedHash,
  environment: string,
  variable: PlainVariable,
): RenderedKey {
  const { name, value } = variable;
  const key = target.names.key(environment, name);
  const reason = target.secrets === null ? secretProblem : appConfigurationRules.nameProblem(key);
  if (target.secrets === null || reason !== null) {
    const refusals = [{ variable: name, reason: reason ?? secretProblem }];
    const skipped = target.unfitValues === 'skip';
    return { key, variables: [name], content: { kind: 'refused', reason: 'the store does not accept it', refusals, skipped } };
  }
  const bytes = encodeUtf8(JSON.stringify({ uri: secretUriOf(target.secrets, environment, name) }));
  const attributes = referenceAttributesOf(contentHash(hash, value, ''));
  return { key, variables: [name], content: { kind: 'value', bytes, attributes } };
}

function secretUriOf({ host, names }: KeyVaultTarget, environment: string, variable: string): string {
  return `https://${host}/secrets/${names.key(environment, variable)}`;
}

/** A key whose value changes with every other value of the environment. */
function sentinelOf(key: string, hash: KeyedHash, environment: string, rendered: readonly RenderedKey[]): RenderedKey {
  const contents = rendered.flatMap(({ key: name, content }) =>
    content.kind === 'value' ? [[name, contentHash(hash, content.bytes, content.attributes ?? '')]] : [],
  );
  const bytes = encodeUtf8(hash(encodeUtf8(JSON.stringify(contents.toSorted(([a], [b]) => (a! < b! ? -1 : 1))))).slice(0, 32));
  return { key: SettingNames.nameOf(environment, key), variables: [], content: { kind: 'value', bytes, attributes: '' } };
}
