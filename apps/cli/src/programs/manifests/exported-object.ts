import { createHash } from 'node:crypto';

import type { Environment, Variable } from '@env-cli/client';

import { apiVersion, formatScope, sealedPrefix, sopsPrefix } from '../../manifest-format/manifest.ts';
import { labelPartRule } from '../../manifest-format/name-rules.ts';
import { providersOf } from './environment-step.ts';
import { ownVariables } from './variable-step.ts';

/** A valid name of an object and of a namespace in Kubernetes. */
const objectName = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;

/** The object of the CRD for the definition of an environment. */
export function exportedObjectOf(environment: Environment, sealedValueOf: (secret: Variable) => string): object {
  const variables = ownVariables(environment).map((variable) => {
    const { name, value, secret, template, expireTime } = variable;
    if (looksEncrypted(variable) || template?.secret) return { name };
    const content = template ? { template: template.text } : secret ? { secret, value: sealedValueOf(variable) } : { value };
    return Object.assign({ name }, content, expireTime && { expires: expireTime.toISOString().replace('T00:00:00.000Z', '') });
  });
  const { parents = [], grants = [] } = environment.links ?? {};
  const linkGrants = grants.map((grant) =>
    Object.assign({ scope: formatScope(grant.scope) }, grant.variables.length > 0 && { variables: grant.variables }),
  );
  const providers = providersOf(environment).filter((provider) => labelPartRule.pattern.test(provider));
  return {
    apiVersion,
    kind: 'Environment',
    metadata: metadataOf(environment.name),
    spec: {
      name: environment.name,
      ...(parents.length > 0 && { parents }),
      ...(linkGrants.length > 0 && { linkGrants }),
      variables,
      ...(providers.length === 0 ? {} : { syncPolicy: { providers } }),
    },
  };
}

/** Whether a manifest cannot contain this plain value. */
export function looksEncrypted({ secret, value, template }: Variable): boolean {
  return (
    !(template?.secret ?? secret) &&
    [sealedPrefix, sopsPrefix].some((prefix) => (template?.text ?? value)?.startsWith(prefix) === true)
  );
}

/** The first segment is the namespace. A name that must change gets a hash, so that `a/b/c` and `a/b-c` stay two objects. */
function metadataOf(environment: string): { readonly name: string; readonly namespace?: string } {
  const [first = '', ...others] = environment.split('/');
  const hasNamespace = others.length > 0 && objectName.test(first);
  const rest = hasNamespace ? others.join('/') : environment;
  const hash = createHash('sha256').update(environment).digest('hex').slice(0, 8);
  const name = objectName.test(rest) ? rest : `${rest.replaceAll(/[^a-z0-9]/g, '-').slice(0, 54)}-${hash}`;
  return hasNamespace ? { name, namespace: first } : { name };
}
