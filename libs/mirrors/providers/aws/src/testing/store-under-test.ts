import { randomUUID } from 'node:crypto';

import type { MirrorLayout } from '@env-cli/mirroring';
import { externalChange, type StoreUnderTest } from '@env-cli/provider-common/testing';

import { openAwsTarget } from '../aws-provider.ts';
import { awsDefinition, awsTargetOf } from '../aws-target.ts';
import type { AwsStore } from '../target-options.ts';
import { parametersInUse, secretsInUse } from './accounts-in-use.ts';
import { type AwsTestEndpoint, RawParameters, RawSecrets, settingsOf } from './aws-stores.ts';

/** Delay between calls to AWS itself, in milliseconds, because the test clock does not slow them down. */
const realSpacingMs = 350;

/** A target below its own prefix. */
export function storeUnderTest(
  store: AwsStore,
  layout: MirrorLayout,
  place: AwsTestEndpoint,
  options: Readonly<Record<string, string>> = {},
): StoreUnderTest & { readonly prefix: string } {
  const { account, region, proxy } = place;
  const values = { account, region, prefix: `env-cli-test/${randomUUID().slice(0, 8)}`, ...options };
  const definition = awsDefinition(store, layout, values);
  const target = awsTargetOf(definition);
  const { prefix, names } = target;
  const raw = store === 'aws-ssm' ? new RawParameters(place, prefix) : new RawSecrets(place, prefix);
  const contents = async (environments: readonly string[]) => {
    const found: Record<string, Record<string, string>> = {};
    for (const [key, value] of await raw.all()) {
      const environment = names.environmentOf(key);
      if (environment === null || !environments.includes(environment)) continue;
      const variables =
        layout === 'blob'
          ? JSON.parse(value, (name, field) => (name === '' ? field : String(field)))
          : { [key.slice(key.lastIndexOf('/') + 1)]: value };
      found[environment] = { ...found[environment], ...variables };
    }
    return Object.fromEntries(Object.entries(found).filter(([, variables]) => Object.keys(variables).length > 0));
  };
  return {
    prefix,
    definition,
    definitionWith: (more, otherLayout) => awsDefinition(store, otherLayout, { ...values, ...more }),
    acceptsEmptyValues: false,
    foldingTemplate: '{environment}/{variable:kebab}',
    writeCallsPerKey: 2,
    open: (mirror, context) => openAwsTarget(mirror, context, settingsOf(place)),
    contents,
    ...(proxy && {
      inUse: raw instanceof RawParameters ? parametersInUse(raw, target, proxy) : secretsInUse(raw, target, proxy),
    }),
    changeExternally: externalChange({ layout, names, contents, put: (key, value) => raw.put(key, value) }),
    ...(place.endpoint === null ? { beforeCall: () => new Promise<void>((go) => setTimeout(go, realSpacingMs)) } : {}),
    close: () => raw.close(),
  };
}
