import { isUtf8 } from 'node:buffer';

import { type DeclaredValue, type DeclaredValues, fails } from '@env-cli/delivering';
import { expiryForms, parseExpiryMs } from '@env-cli/support';

import type { Kube } from '../kube/kube.ts';
import type { EnvironmentObject } from './environment-object.ts';
import { Obstacle } from './obstacle.ts';
import { type Secret, secrets } from './target-secret.ts';

/** The start of every sealed value, as in the rule of the CRD and in `env-cli apply`. */
const sealedPrefix = 'sealed:';
/** The start of a value that SOPS has encrypted. */
const sopsPrefix = 'ENC[AES256_GCM,';

/** The values of `spec.variables`. Each Secret is read once, so that its keys belong together. */
export async function declaredValuesOf(kube: Kube, { metadata, spec }: EnvironmentObject): Promise<DeclaredValues> {
  const sources = new Map<string, Secret | null>();
  const values = new Map<string, DeclaredValue | null>();
  for (const { name, value, secret, valueFrom, template, generate, expires } of spec.variables ?? []) {
    const properties = { ...expiryOf(name, expires), ...(secret !== undefined && { isDeclared: true as const }) };
    if (valueFrom !== undefined) {
      const { name: source, key } = valueFrom.secretKeyRef;
      if (!sources.has(source)) sources.set(source, await kube.get(secrets, { namespace: metadata.namespace, name: source }));
      const encoded = sources.get(source)?.data?.[key];
      const where = `${name} needs the key ${key} of the Secret ${source}`;
      if (typeof encoded !== 'string') throw new Obstacle(fails('SourceMissing', `${where}. Create it, or correct valueFrom.`));
      const bytes = Buffer.from(encoded, 'base64');
      if (!isUtf8(bytes))
        throw new Obstacle(fails('SourceNotText', `${where}, which is not UTF-8. Convert it, or store it as base64.`));
      values.set(name, { value: bytes.toString(), secret: true, ...properties });
    } else if (generate !== undefined) {
      values.set(name, { generate, ...properties });
    } else if (template !== undefined) {
      if ([sealedPrefix, sopsPrefix].some((prefix) => template.startsWith(prefix)))
        throw new Obstacle(
          fails('Refused', `${name} has an encrypted template. Put the secret into a variable, and refer to it.`),
        );
      values.set(name, { template, ...properties });
    } else if (value === undefined) {
      values.set(name, null);
    } else if (value.startsWith(sopsPrefix)) {
      throw new Obstacle(fails('Refused', `${name} has a value that SOPS encrypted. Put it into a Secret, and use valueFrom.`));
    } else {
      const isSealed = secret === true || value.startsWith(sealedPrefix);
      // The ciphertext would otherwise replace the secret, and workloads would restart with it.
      if (isSealed && secret === false)
        throw new Obstacle(fails('Refused', `${name} has a sealed value, which is always a secret. Remove 'secret: false'.`));
      values.set(name, isSealed ? { sealed: value, ...properties } : { value, secret: false, ...properties });
    }
  }
  return values;
}

function expiryOf(name: string, expires: string | undefined): Pick<DeclaredValue, 'expireMs'> {
  if (expires === undefined) return {};
  const expireMs = parseExpiryMs(expires);
  if (expireMs === null) throw new Obstacle(fails('Refused', `The field expires of ${name} must be ${expiryForms}.`));
  return { expireMs };
}
